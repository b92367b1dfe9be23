package dev.muster.benchmarks.measure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BuildVariantTest {
    @Test
    void baseline_checkout_comes_last_and_uses_only_its_own_class_path(@TempDir Path checkout) throws IOException {
        Path classes = Files.createDirectories(checkout.resolve("tools/benchmarks/target/classes"));
        Path libraries = Files.createDirectories(checkout.resolve("tools/benchmarks/target/lib"));

        List<BuildVariant> entrants = entrants("--before", checkout.toString(), "--subjects", "muster,classic");

        assertThat(entrants)
                .containsExactly(
                        BuildVariant.ofThisCheckout("muster"),
                        BuildVariant.ofThisCheckout("classic"),
                        new BuildVariant("before", "muster", classes + File.pathSeparator + libraries.resolve("*")));
    }

    @Test
    void rejects_a_checkout_that_has_not_been_built(@TempDir Path checkout) {
        assertThatThrownBy(() -> entrants("--before", checkout.toString()))
                .hasMessage("--before must be a checkout in which ./muster bench has been run, was " + checkout);
    }

    private static List<BuildVariant> entrants(String... words) {
        return BuildVariant.fromOptions(
                BenchOptions.parse(List.of(words)), Defaults.always("muster"), List.of("muster", "classic"));
    }
}
