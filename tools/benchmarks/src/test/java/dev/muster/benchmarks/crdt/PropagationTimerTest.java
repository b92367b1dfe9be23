package dev.muster.benchmarks.crdt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.benchmarks.process.NamedValues;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class PropagationTimerTest {
    @Test
    void delay_is_measured_until_the_last_node_sees_the_update() {
        NamedValues begun = PropagationTimer.encode(1_000_000, 2_000_000);

        double[] delays = PropagationTimer.delaysMillis(
                begun,
                List.of(PropagationTimer.encode(4_000_000, 3_000_000), PropagationTimer.encode(2_000_000, 7_000_000)));

        assertThat(delays).containsExactly(3, 5);
    }

    @Test
    void delay_is_infinite_if_a_node_never_sees_the_update() {
        long now = System.nanoTime();
        NamedValues half = PropagationTimer.awaitVisible(2, Duration.ofMillis(1), () -> number -> number == 0);

        double[] delays = PropagationTimer.delaysMillis(
                PropagationTimer.encode(now, now), List.of(half, PropagationTimer.encode(now, now)));

        assertThat(delays[0]).isFinite();
        assertThat(delays[1]).isInfinite();
    }
}
