package dev.muster.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class DeadlineTest {
    private static final long SECOND = 1_000_000_000;

    @Test
    void is_extended_by_host_stalls_even_across_clock_overflow() {
        Deadline deadline = new Deadline(Long.MAX_VALUE - SECOND, Duration.ofSeconds(2));
        long begin = deadline.beginNanos();

        assertThat(deadline.isExpired(begin + 2 * SECOND - 1, Duration.ZERO)).isFalse();
        assertThat(deadline.isExpired(begin + 2 * SECOND, Duration.ZERO)).isTrue();
        assertThat(deadline.isExpired(begin + 4 * SECOND, Duration.ofSeconds(3)))
                .isFalse();
        assertThat(deadline.isExpired(begin + 5 * SECOND, Duration.ofSeconds(3)))
                .isTrue();
    }

    @Test
    void description_mentions_a_significant_stall() {
        Deadline deadline = new Deadline(0, Duration.ofMillis(1500));

        assertThat(deadline.describe(Duration.ofMillis(99))).isEqualTo("1.5 s");
        assertThat(deadline.describe(Duration.ofMillis(1240))).isEqualTo("1.5 s plus 1.2 s in which the host stalled");
    }
}
