package dev.muster.samples.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.faults.machine.Arguments;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DemoOptionsTest {
    @Test
    void a_person_goes_on_counting_on_the_best_network() {
        assertThat(Arguments.read(new DemoOptions()))
                .extracting("isScript", "isFresh", "network", "store")
                .containsExactly(false, false, DemoNetwork.Choice.AUTO, DemoStore.Choice.SQLITE);
    }

    @Test
    void all_options_are_read() {
        assertThat(Arguments.read(
                        new DemoOptions(),
                        "--script",
                        "--fresh",
                        "--network",
                        "proxy",
                        "--store",
                        "cassandra",
                        "--script"))
                .extracting("isScript", "isFresh", "network", "store")
                .containsExactly(true, true, DemoNetwork.Choice.PROXY, DemoStore.Choice.CASSANDRA);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--network radio | option '--network': expected one of [AUTO, NFTABLES, PROXY, NONE] (case-insensitive) but was 'radio'",
                "--network       | Missing required parameter for option '--network'",
                "--store oracle  | option '--store': expected one of [SQLITE, CASSANDRA] (case-insensitive) but was 'oracle'",
                "--colour        | Unknown option: '--colour'",
            })
    void nonsense_is_refused_with_its_reason(String line, String reason) {
        String[] arguments = line.split(" ", -1);

        assertThatThrownBy(() -> Arguments.read(new DemoOptions(), arguments))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(reason);
    }
}
