package dev.muster.benchmarks.measure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.benchmarks.measure.Options.Defaults;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OptionsTest {
    @Test
    void what_is_not_said_comes_from_the_defaults_of_a_full_or_a_quick_run() {
        Defaults defaults = new Defaults("8", "1");

        assertThat(Options.parse(List.of()).number("rounds", defaults, 100)).isEqualTo(8);
        assertThat(Options.parse(List.of("--quick")).number("rounds", defaults, 100))
                .isEqualTo(1);
        assertThat(Options.parse(List.of("--quick", "--rounds", "3")).number("rounds", defaults, 100))
                .isEqualTo(3);
    }

    @Test
    void lists_are_separated_by_commas() {
        Options options = Options.parse(List.of("--entities", "200,20000", "--keys", "zipf"));

        assertThat(options.numbers("entities", Defaults.always("1"), 1_000_000)).containsExactly(200, 20_000);
        assertThat(options.words("keys", Defaults.always("uniform"), List.of("uniform", "zipf")))
                .containsExactly("zipf");
    }

    @Test
    void what_was_asked_for_can_be_typed_again_wherever_it_was_kept() {
        Options options = Options.parse(List.of("--rounds", "3", "--results", "here", "--quick", "--keys", "zipf"));

        assertThat(options).hasToString("--quick --rounds 3 --keys zipf");
    }

    @Test
    void the_last_of_a_repeated_option_counts_and_an_at_sign_is_text(@TempDir Path folder) throws IOException {
        String argument = "@" + Files.writeString(folder.resolve("file"), "other");

        Options options = Options.parse(List.of("--rounds", "3", "--keys", argument, "--rounds", "4"));

        assertThat(options).hasToString("--rounds 4 --keys " + argument);
    }

    @Test
    void a_wrong_command_line_is_refused_with_a_sentence() {
        assertThatThrownBy(() -> Options.parse(List.of("--speed", "11"))).hasMessageContaining("no option --speed");
        assertThatThrownBy(() -> Options.parse(List.of("--rounds")))
                .hasMessageContaining("Missing required parameter for option '--rounds'");
        assertThatThrownBy(() -> Options.parse(List.of("--rounds", "0")).number("rounds", Defaults.always("8"), 100))
                .hasMessage("--rounds must be from 1 to 100, was 0");
        assertThatThrownBy(() -> Options.parse(List.of("--keys", "all"))
                        .words("keys", Defaults.always("zipf"), List.of("uniform", "zipf")))
                .hasMessage("--keys must be of [uniform, zipf], was all");
    }
}
