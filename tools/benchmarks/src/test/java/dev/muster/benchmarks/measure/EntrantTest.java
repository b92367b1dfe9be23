package dev.muster.benchmarks.measure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.benchmarks.measure.Options.Defaults;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EntrantTest {
    @Test
    void muster_of_another_checkout_comes_last_and_runs_nothing_of_this_one(@TempDir Path checkout) throws IOException {
        Path classes = Files.createDirectories(checkout.resolve("tools/benchmarks/target/classes"));
        Path libraries = Files.createDirectories(checkout.resolve("tools/benchmarks/target/lib"));

        List<Entrant> entrants = entrants("--before", checkout.toString(), "--subjects", "muster,classic");

        assertThat(entrants)
                .containsExactly(
                        Entrant.own("muster"),
                        Entrant.own("classic"),
                        new Entrant("before", "muster", classes + File.pathSeparator + libraries.resolve("*")));
    }

    @Test
    void a_checkout_that_is_not_built_is_refused_with_a_sentence(@TempDir Path checkout) {
        assertThatThrownBy(() -> entrants("--before", checkout.toString()))
                .hasMessage("--before must be a checkout in which ./muster bench has been run, was " + checkout);
    }

    private static List<Entrant> entrants(String... words) {
        return Entrant.of(Options.parse(List.of(words)), Defaults.always("muster"), List.of("muster", "classic"));
    }
}
