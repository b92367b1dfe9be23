package dev.muster.samples.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.faults.machine.CommandLineParser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("extended")
class NodeOptionsTest {
    @Test
    void all_options_are_read() {
        NodeOptions options = CommandLineParser.parse(
                new NodeOptions(),
                "--name",
                "n1",
                "--port",
                "17355",
                "--seeds",
                "127.0.0.1:1,127.0.0.1:2",
                "--web",
                "8080",
                "--data",
                "d");

        assertThat(options)
                .extracting("name", "port", "seeds", "web", "data", "endsWithParent")
                .containsExactly("n1", 17355, List.of("127.0.0.1:1", "127.0.0.1:2"), 8080, Path.of("d"), false);
    }

    @Test
    void the_last_value_of_a_repeated_option_wins() {
        assertThat(CommandLineParser.parse(new NodeOptions(), "--data", "a", "--data", "b").data)
                .isEqualTo(Path.of("b"));
    }

    @Test
    void omitted_options_fall_back_to_the_settings() {
        NodeOptions options = CommandLineParser.parse(new NodeOptions(), "--name", "n1");

        assertThat(options)
                .extracting("name", "port", "seeds", "web", "data", "endsWithParent")
                .containsExactly("n1", null, null, null, null, false);
        assertThat(options.webPort(Map.of("MUSTER_WEB_PORT", "8080"))).isEqualTo(8080);
        assertThat(options.webPort(Map.of())).isZero();
    }

    @Test
    void an_empty_seeds_value_means_no_seeds() {
        assertThat(CommandLineParser.parse(new NodeOptions(), "--seeds", "").seeds)
                .isEmpty();
    }

    @Test
    void an_argument_starting_with_an_at_sign_is_not_expanded(@TempDir Path folder) throws IOException {
        String argument = "@" + Files.writeString(folder.resolve("file"), "other");

        assertThat(CommandLineParser.parse(new NodeOptions(), "--data", argument).data)
                .isEqualTo(Path.of(argument));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--port 65536  | --port must be a port between 0 and 65535, was '65536'",
                "--web x       | --web must be a port between 0 and 65535, was 'x'",
                "--name a/b    | --name must be 1 to 32 letters, digits, dots, underscores or dashes, was 'a/b'",
                "--seeds       | Missing required parameter for option '--seeds'",
                "--colour red  | Unknown options: '--colour'",
            })
    void invalid_arguments_are_rejected_with_a_reason(String line, String reason) {
        String[] arguments = line.split(" ", -1);

        assertThatThrownBy(() -> CommandLineParser.parse(new NodeOptions(), arguments))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith(reason);
    }
}
