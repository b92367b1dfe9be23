package dev.muster.sharding.cluster.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.cluster.transport.ProbeTimer.Wait;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ProbeTimerTest {
    private static final List<Wait> TWO_STREAMS = List.of(new Wait(0, 5), new Wait(3, 9));

    private final ProbeTimer timer = new ProbeTimer();

    @Test
    void a_silent_node_gets_a_probe_on_each_stream_after_a_second_and_then_single_ones() {
        List<Integer> probes = IntStream.range(0, 100)
                .boxed()
                .flatMap(tick -> timer.tick(TWO_STREAMS, false).stream().map(wait -> tick))
                .toList();

        assertThat(probes).containsExactly(10, 10, 30, 70);
    }

    @Test
    void a_slow_node_whose_credit_keeps_coming_is_never_probed() {
        for (int tick = 0; tick < 100; tick++) {
            assertThat(timer.tick(List.of(new Wait(0, tick / 9)), tick % 9 == 0))
                    .isEmpty();
        }
    }

    @Test
    void credit_on_other_streams_does_not_hide_a_stream_that_waits_in_vain() {
        assertThat(IntStream.rangeClosed(0, 20)
                        .boxed()
                        .flatMap(tick -> timer.tick(List.of(new Wait(0, tick), new Wait(1, 0)), true).stream()))
                .contains(new Wait(1, 0));
    }
}
