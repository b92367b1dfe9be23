package dev.muster.sharding.request;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RepetitionTest {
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
    void a_request_is_repeated_ever_less_often_with_time_left_for_an_answer(
            int refusals, long leftMillis, double chance, long expectedMillis) {
        long delay =
                Repetition.delayNanos(refusals, Duration.ofMillis(leftMillis).toNanos(), chance);

        assertThat(Duration.ofNanos(delay).toMillis()).isEqualTo(expectedMillis);
    }

    @Test
    void without_time_for_an_answer_it_is_not_repeated() {
        assertThat(Repetition.delayNanos(1, Duration.ofMillis(99).toNanos(), 0.5))
                .isEqualTo(Repetition.NEVER);
        assertThat(Repetition.delayNanos(1, -1, 0.5)).isEqualTo(Repetition.NEVER);
    }
}
