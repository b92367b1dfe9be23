package dev.muster.benchmarks.crdt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.benchmarks.process.Words;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class TimesTest {
    @Test
    void a_delay_lasts_until_the_last_node_has_seen_it() {
        Words begun = Times.words(1_000_000, 2_000_000);

        double[] delays =
                Times.delays(begun, List.of(Times.words(4_000_000, 3_000_000), Times.words(2_000_000, 7_000_000)));

        assertThat(delays).containsExactly(3, 5);
    }

    @Test
    void what_one_node_did_not_see_in_time_took_forever() {
        long now = System.nanoTime();
        Words half = Times.seeing(2, Duration.ofMillis(1), () -> number -> number == 0);

        double[] delays = Times.delays(Times.words(now, now), List.of(half, Times.words(now, now)));

        assertThat(delays[0]).isFinite();
        assertThat(delays[1]).isInfinite();
    }
}
