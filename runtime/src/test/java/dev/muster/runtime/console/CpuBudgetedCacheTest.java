package dev.muster.runtime.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CpuBudgetedCacheTest {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private long workNanos;
    private long costNanos;
    private int made;
    private final CpuBudgetedCache<Integer> cache = new CpuBudgetedCache<>(
            () -> {
                workNanos += costNanos;
                return ++made;
            },
            () -> workNanos);

    @ParameterizedTest
    @ValueSource(ints = {2, 30, 500})
    void refreshing_uses_a_fixed_share_of_cpu_time_whatever_the_value_costs(int costMillis) {
        costNanos = TimeUnit.MILLISECONDS.toNanos(costMillis);
        long day = TimeUnit.DAYS.toNanos(1);

        for (long now = 0; now < day; now += SECOND) {
            cache.get(now);
        }

        assertThat((double) workNanos / day)
                .isBetween(
                        0.5 / CpuBudgetedCache.WALL_TIME_PER_CPU_TIME, 1.05 / CpuBudgetedCache.WALL_TIME_PER_CPU_TIME);
    }

    @Test
    void class_loading_and_slow_warm_up_do_not_delay_refreshes() {
        for (int second = 0; second < 100; second++) {
            costNanos = second % 50 == 0 ? SECOND : TimeUnit.MILLISECONDS.toNanos(second < 8 ? 15 : 1);

            assertThat(cache.get(second * SECOND)).isEqualTo(second + 1);
        }
    }
}
