package dev.muster.runtime.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.risk.Risk;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class IneffectiveSettingsTest {
    @Test
    void finds_a_variable_that_resembles_a_known_one() {
        assertThat(IneffectiveSettings.findMisspelledVariables(
                        Map.of("muster_port", "1", "\uFEFFMUSTER_HOST", "a", "MUSTER_DATA", "d", "PATH", "x"),
                        Set.of("MUSTER_PORT", "MUSTER_HOST", "MUSTER_DATA")))
                .extracting(Risk::description)
                .containsExactlyInAnyOrder(
                        "The environment variable muster_port has no effect: its name must be "
                                + "MUSTER_PORT, in upper case and without extra characters",
                        "The environment variable MUSTER_HOST has no effect: its name must be "
                                + "MUSTER_HOST, in upper case and without extra characters");
    }
}
