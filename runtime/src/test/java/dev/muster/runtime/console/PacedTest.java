package dev.muster.runtime.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PacedTest {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private long workNanos;
    private long costNanos;
    private int made;
    private final Paced<Integer> paced = new Paced<>(
            () -> {
                workNanos += costNanos;
                return ++made;
            },
            () -> workNanos);

    @ParameterizedTest
    @ValueSource(ints = {2, 30, 500})
    void whatever_a_value_costs_it_takes_a_fixed_share_of_the_time(int costMillis) {
        costNanos = TimeUnit.MILLISECONDS.toNanos(costMillis);
        long day = TimeUnit.DAYS.toNanos(1);

        for (long now = 0; now < day; now += SECOND) {
            paced.get(now);
        }

        assertThat((double) workNanos / day).isBetween(0.5 / Paced.REST, 1.05 / Paced.REST);
    }

    @Test
    void loading_classes_and_a_slow_beginning_hold_nothing_up() {
        for (int second = 0; second < 100; second++) {
            costNanos = second % 50 == 0 ? SECOND : TimeUnit.MILLISECONDS.toNanos(second < 8 ? 15 : 1);

            assertThat(paced.get(second * SECOND)).isEqualTo(second + 1);
        }
    }
}
