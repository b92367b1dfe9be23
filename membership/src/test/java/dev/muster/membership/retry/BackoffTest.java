package dev.muster.membership.retry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.math.BigInteger;
import java.time.Duration;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class BackoffTest {
    private final Backoff backoff = new Backoff(100, 1000);

    @Test
    void the_delay_doubles_up_to_the_maximum() {
        assertThat(IntStream.rangeClosed(1, 6).mapToLong(backoff::delayNanos))
                .containsExactly(100L, 200L, 400L, 800L, 1000L, 1000L);
    }

    @Test
    void the_delay_can_be_derived_from_the_previous_one() {
        assertThat(Stream.iterate(Duration.ZERO, backoff::after).limit(7).map(Duration::toNanos))
                .containsExactly(0L, 100L, 200L, 400L, 800L, 1000L, 1000L);
    }

    @Test
    void the_maximum_can_be_a_number_of_doublings() {
        assertThat(Backoff.doubling(100, 3)).isEqualTo(new Backoff(100, 800));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, -1, Integer.MIN_VALUE})
    void a_count_below_one_gives_the_minimum(int failures) {
        assertThat(backoff.delayNanos(failures)).isEqualTo(100);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1, 3, 50_000_000, Long.MAX_VALUE / 2, Long.MAX_VALUE})
    void no_count_of_failures_overflows(long minNanos) {
        Backoff unlimited = Backoff.doubling(minNanos, Integer.MAX_VALUE);

        for (int failures = 1; failures < 200; failures++) {
            BigInteger exact = BigInteger.valueOf(minNanos).shiftLeft(failures - 1);
            assertThat(unlimited.delayNanos(failures))
                    .isEqualTo(exact.min(BigInteger.valueOf(Long.MAX_VALUE)).longValue());
        }
        assertThat(unlimited.jitteredNanos(Integer.MAX_VALUE, 1)).isEqualTo(unlimited.maxNanos());
    }

    @ParameterizedTest
    @CsvSource({"1, 0, 75", "1, 0.5, 100", "1, 1, 125", "9, 0, 750", "9, 1, 1250"})
    void jitter_spreads_every_delay_by_a_quarter(int failures, double random, long expectedNanos) {
        assertThat(backoff.jitteredNanos(failures, random)).isEqualTo(expectedNanos);
    }

    @ParameterizedTest
    @ValueSource(doubles = {-0.1, 1.1, Double.NaN})
    void a_random_number_out_of_range_is_rejected(double random) {
        assertThatIllegalArgumentException().isThrownBy(() -> backoff.jitteredNanos(1, random));
    }

    @ParameterizedTest
    @CsvSource({"-1, 1", "2, 1"})
    void an_invalid_range_is_rejected(long minNanos, long maxNanos) {
        assertThatIllegalArgumentException().isThrownBy(() -> new Backoff(minNanos, maxNanos));
    }
}
