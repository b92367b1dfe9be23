package dev.muster.membership.swim;

import static dev.muster.membership.swim.SwimHarness.MILLISECOND;
import static dev.muster.membership.swim.SwimHarness.SECOND;
import static dev.muster.membership.swim.SwimHarness.node;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the dynamic suspicion timeout of Lifeguard section IV.B. */
class SuspicionTimersTest {
    private final SuspicionTimers suspicions = new SuspicionTimers();

    @ParameterizedTest(name = "least {0} ms, most {1} ms, C {2}, K {3} => {4} ms [{5}]")
    @CsvSource({
        " 4000, 24000, 0, 3, 24000, Lifeguard IV.B",
        " 4000, 24000, 1, 3, 14000, Lifeguard IV.B",
        " 4000, 24000, 2, 3,  8150, Lifeguard IV.B",
        " 4000, 24000, 3, 3,  4000, Lifeguard IV.B",
        " 4000, 24000, 9, 3,  4000, never below the least",
        " 4000, 24000, 0, 0,  4000, K = 0 is the least at once",
        " 4000, 24000, 0, 2, 24000, memberlist LAN K = 2",
        " 4000, 24000, 1, 2, 11381, memberlist LAN K = 2",
        " 4000, 24000, 2, 2,  4000, memberlist LAN K = 2",
        " 4000, 24000, 0, 1, 24000, K = 1",
        " 4000, 24000, 1, 1,  4000, K = 1",
        " 5000, 30000, 1, 3, 17500, Lifeguard: alpha 5 beta 6 K 3",
        "12000, 72000, 2, 3, 24451, WAN",
        " 4000,  4000, 0, 3,  4000, without confirmations",
    })
    void the_timeout_decreases_with_the_logarithm_of_the_confirmations(
            long least, long most, int confirmations, int expected, long timeout, String source) {
        long nanos = SuspicionTimers.timeoutNanos(least * MILLISECOND, most * MILLISECOND, confirmations, expected);

        assertThat(nanos / MILLISECOND).as(source).isEqualTo(timeout);
    }

    @Test
    void a_suspect_stays_overdue_from_its_deadline_until_the_timer_is_canceled() {
        suspicions.start(node(2), 10 * SECOND, 4 * SECOND, 24 * SECOND, 3);

        assertThat(suspicions.earliestDeadlineNanos()).isEqualTo(34 * SECOND);
        assertThat(suspicions.overdueSuspects(34 * SECOND - 1)).isEmpty();
        assertThat(suspicions.overdueSuspects(34 * SECOND)).containsExactly(node(2));
        assertThat(suspicions.overdueSuspects(40 * SECOND)).containsExactly(node(2));

        suspicions.cancel(node(2));

        assertThat(suspicions.overdueSuspects(40 * SECOND)).isEmpty();
        assertThat(suspicions.earliestDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void confirmations_count_from_the_start_of_the_suspicion_and_never_decrease() {
        suspicions.start(node(2), 0, 4 * SECOND, 24 * SECOND, 3);

        suspicions.setConfirmations(node(2), 1);
        assertThat(suspicions.earliestDeadlineNanos()).isEqualTo(14 * SECOND);

        suspicions.setConfirmations(node(2), 0);
        assertThat(suspicions.earliestDeadlineNanos()).isEqualTo(14 * SECOND);

        suspicions.setConfirmations(node(2), 3);
        assertThat(suspicions.earliestDeadlineNanos()).isEqualTo(4 * SECOND);
    }

    @Test
    void a_restarted_suspicion_gets_the_full_timeout() {
        suspicions.start(node(2), 0, 4 * SECOND, 24 * SECOND, 3);
        suspicions.setConfirmations(node(2), 3);

        suspicions.start(node(2), 3 * SECOND, 4 * SECOND, 24 * SECOND, 3);

        assertThat(suspicions.earliestDeadlineNanos()).isEqualTo(27 * SECOND);
    }

    @Test
    void confirming_or_canceling_an_unknown_suspicion_changes_nothing() {
        suspicions.setConfirmations(node(2), 2);
        suspicions.cancel(node(2));

        assertThat(suspicions.earliestDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void the_earliest_deadline_matches_a_reference_model() {
        for (long seed = 0; seed < 100; seed++) {
            RandomGenerator random = new SplittableRandom(seed);
            SuspicionTimers any = new SuspicionTimers();
            Map<Integer, Long> starts = new HashMap<>();
            Map<Integer, Integer> confirmations = new HashMap<>();
            for (int step = 0; step < 200; step++) {
                int number = 1 + random.nextInt(10);
                switch (random.nextInt(3)) {
                    case 0 -> {
                        any.start(node(number), step * SECOND, 4 * SECOND, 24 * SECOND, 3);
                        starts.put(number, step * SECOND);
                        confirmations.put(number, 0);
                    }
                    case 1 -> {
                        int times = random.nextInt(4);
                        any.setConfirmations(node(number), times);
                        confirmations.computeIfPresent(number, (key, had) -> Math.max(had, times));
                    }
                    default -> {
                        any.cancel(node(number));
                        starts.remove(number);
                        confirmations.remove(number);
                    }
                }
                List<Long> ends = new ArrayList<>();
                starts.forEach((key, start) -> ends.add(
                        start + SuspicionTimers.timeoutNanos(4 * SECOND, 24 * SECOND, confirmations.get(key), 3)));
                assertThat(any.earliestDeadlineNanos())
                        .as("seed %d step %d", seed, step)
                        .isEqualTo(ends.stream().min(Long::compare).orElse(Long.MAX_VALUE));
            }
        }
    }
}
