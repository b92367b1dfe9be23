package dev.muster.samples.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.faults.machine.CommandLineParser;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("extended")
class DemoOptionsTest {
    @Test
    void defaults_are_interactive_with_existing_data_and_automatic_network() {
        assertThat(CommandLineParser.parse(new DemoOptions()))
                .extracting("isScript", "isFresh", "network", "store")
                .containsExactly(false, false, DemoNetwork.Mode.AUTO, DemoStore.Type.SQLITE);
    }

    @Test
    void all_options_are_read() {
        assertThat(CommandLineParser.parse(
                        new DemoOptions(),
                        "--script",
                        "--fresh",
                        "--network",
                        "proxy",
                        "--store",
                        "cassandra",
                        "--script"))
                .extracting("isScript", "isFresh", "network", "store")
                .containsExactly(true, true, DemoNetwork.Mode.PROXY, DemoStore.Type.CASSANDRA);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--network radio | option '--network': expected one of [AUTO, NFTABLES, PROXY, NONE] (case-insensitive) but was 'radio'",
                "--network       | Missing required parameter for option '--network'",
                "--store oracle  | option '--store': expected one of [SQLITE, POSTGRESQL, CASSANDRA] (case-insensitive) but was 'oracle'",
                "--colour        | Unknown option: '--colour'",
            })
    void invalid_arguments_are_rejected_with_a_reason(String line, String reason) {
        String[] arguments = line.split(" ", -1);

        assertThatThrownBy(() -> CommandLineParser.parse(new DemoOptions(), arguments))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(reason);
    }
}
