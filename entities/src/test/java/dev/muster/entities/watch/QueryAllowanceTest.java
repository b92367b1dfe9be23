package dev.muster.entities.watch;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class QueryAllowanceTest {
    private static final long MILLI = 1_000_000;

    private final QueryAllowance allowance = new QueryAllowance(0);

    @ParameterizedTest
    @ValueSource(longs = {MILLI / 2, 10 * MILLI, 2000 * MILLI})
    void queries_that_are_always_due_get_a_tenth_of_the_time(long cost) {
        long now = 0;

        for (int run = 0; run < 10_000; run++) {
            now += allowance.restNanos(now);
            allowance.spend(now, now + cost, 0);
            now += cost;
        }

        assertThat(10_000.0 * cost / now).isBetween(0.099, 0.103);
    }

    @Test
    void an_idle_hour_saves_up_only_a_short_burst() {
        long start = 3_600_000 * MILLI;
        long now = start;

        while (allowance.restNanos(now) == 0) {
            allowance.spend(now, now + MILLI, MILLI);
            now += MILLI;
        }

        assertThat(now - start).isBetween(100 * MILLI, 120 * MILLI);
    }

    @Test
    void one_pause_of_the_jvm_causes_no_rest() {
        allowance.spend(0, 5000 * MILLI, MILLI);

        assertThat(allowance.restNanos(5000 * MILLI)).isZero();
    }

    @Test
    void a_query_that_is_slow_again_counts_in_full_among_fast_ones() {
        allowance.spend(0, 5000 * MILLI, 5000 * MILLI);

        assertThat(allowance.restNanos(5000 * MILLI)).isEqualTo(44_000 * MILLI);
    }
}
