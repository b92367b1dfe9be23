package dev.muster.runtime.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class WithoutEffectTest {
    @Test
    void a_variable_that_only_seems_to_be_one_is_said() {
        assertThat(WithoutEffect.among(
                        Map.of("muster_port", "1", "\uFEFFMUSTER_HOST", "a", "MUSTER_DATA", "d", "PATH", "x"),
                        Set.of("MUSTER_PORT", "MUSTER_HOST", "MUSTER_DATA")))
                .containsExactlyInAnyOrder(
                        "the environment variable muster_port has no effect: its name must be MUSTER_PORT, in capitals and"
                                + " with nothing before or behind it",
                        "the environment variable MUSTER_HOST has no effect: its name must be MUSTER_HOST, in capitals and"
                                + " with nothing before or behind it");
    }
}
