package dev.muster.benchmarks.measure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BenchOptionsTest {
    @Test
    void absent_options_use_the_full_or_quick_defaults() {
        Defaults defaults = new Defaults("8", "1");

        assertThat(BenchOptions.parse(List.of()).intValue("rounds", defaults, 100))
                .isEqualTo(8);
        assertThat(BenchOptions.parse(List.of("--quick")).intValue("rounds", defaults, 100))
                .isEqualTo(1);
        assertThat(BenchOptions.parse(List.of("--quick", "--rounds", "3")).intValue("rounds", defaults, 100))
                .isEqualTo(3);
    }

    @Test
    void lists_are_separated_by_commas() {
        BenchOptions options = BenchOptions.parse(List.of("--entities", "200,20000", "--keys", "zipf"));

        assertThat(options.intValues("entities", Defaults.always("1"), 1_000_000))
                .containsExactly(200, 20_000);
        assertThat(options.choices("keys", Defaults.always("uniform"), List.of("uniform", "zipf")))
                .containsExactly("zipf");
    }

    @Test
    void to_string_reproduces_the_options_without_the_results_directory() {
        BenchOptions options =
                BenchOptions.parse(List.of("--rounds", "3", "--results", "here", "--quick", "--keys", "zipf"));

        assertThat(options).hasToString("--quick --rounds 3 --keys zipf");
    }

    @Test
    void last_repeated_option_wins_and_at_files_are_not_expanded(@TempDir Path folder) throws IOException {
        String argument = "@" + Files.writeString(folder.resolve("file"), "other");

        BenchOptions options = BenchOptions.parse(List.of("--rounds", "3", "--keys", argument, "--rounds", "4"));

        assertThat(options).hasToString("--rounds 4 --keys " + argument);
    }

    @Test
    void rejects_an_invalid_command_line_with_a_readable_message() {
        assertThatThrownBy(() -> BenchOptions.parse(List.of("--speed", "11")))
                .hasMessageContaining("unknown option --speed");
        assertThatThrownBy(() -> BenchOptions.parse(List.of("--rounds")))
                .hasMessageContaining("Missing required parameter for option '--rounds'");
        assertThatThrownBy(() ->
                        BenchOptions.parse(List.of("--rounds", "0")).intValue("rounds", Defaults.always("8"), 100))
                .hasMessage("--rounds must be from 1 to 100, was 0");
        assertThatThrownBy(() -> BenchOptions.parse(List.of("--keys", "all"))
                        .choices("keys", Defaults.always("zipf"), List.of("uniform", "zipf")))
                .hasMessage("--keys must be one of [uniform, zipf], was all");
    }
}
