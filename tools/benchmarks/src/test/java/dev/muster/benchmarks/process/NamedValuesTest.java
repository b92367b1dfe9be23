package dev.muster.benchmarks.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class NamedValuesTest {
    @Test
    void values_round_trip_through_a_line() {
        NamedValues params =
                NamedValues.empty().with("rate", 12.5).with("entities", 200).with("keys", "zipf");

        NamedValues read = NamedValues.parse(params.toString());

        assertThat(read.getDouble("rate")).isEqualTo(12.5);
        assertThat(read.getInt("entities")).isEqualTo(200);
        assertThat(read.getString("keys")).isEqualTo("zipf");
    }

    @Test
    void error_for_a_missing_value_lists_the_present_ones() {
        assertThatThrownBy(() -> NamedValues.parse("sent=4").getString("rate"))
                .hasMessage("Missing value rate in [sent=4]");
    }
}
