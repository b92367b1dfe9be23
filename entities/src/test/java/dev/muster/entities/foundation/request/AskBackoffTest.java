package dev.muster.entities.foundation.request;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AskBackoffTest {
    @ParameterizedTest(name = "refused {0} times with {1} ms left and chance {2}: again after {3} ms")
    @CsvSource({
        "1,     5000, 0.5,   50",
        "2,     5000, 0.5,  100",
        "5,     5000, 0.5,  800",
        "6,     5000, 0.5, 1000",
        "70000, 5000, 0.5, 1000",
        "1,     5000, 0.0,   37",
        "1,     5000, 1.0,   62",
        "6,     1000, 0.5,  500",
        "6,      100, 0.5,   50"
    })
    void the_backoff_grows_and_leaves_time_for_a_reply(
            int refusals, long leftMillis, double chance, long expectedMillis) {
        long delay =
                AskBackoff.delayNanos(refusals, Duration.ofMillis(leftMillis).toNanos(), chance);

        assertThat(Duration.ofNanos(delay).toMillis()).isEqualTo(expectedMillis);
    }

    @Test
    void does_not_retry_without_time_for_a_reply() {
        assertThat(AskBackoff.delayNanos(1, Duration.ofMillis(99).toNanos(), 0.5))
                .isEqualTo(AskBackoff.NO_RETRY);
        assertThat(AskBackoff.delayNanos(1, -1, 0.5)).isEqualTo(AskBackoff.NO_RETRY);
    }
}
