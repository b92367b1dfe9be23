package dev.muster.workflows.limit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("extended")
class PermitQueueTest {
    private static final long MILLI = 1_000_000;
    private static final long SECOND = 1000 * MILLI;
    private static final Rate ONE_A_SECOND = new Rate(1, 1000);

    private PermitQueue queue = new PermitQueue(List.of());

    /** A report on its way to the owner that granted the permit. */
    private record Report(long atNanos, PermitQueue owner, String permitId) {}

    /** Callers use their permits at once or at the last moment, reports are late or lost, and the owner changes. */
    @ParameterizedTest
    @CsvSource({"1, 1000", "5, 1000", "200, 1000", "3, 10000"})
    void late_calls_and_new_owners_never_exceed_the_rate(int count, long periodMillis) {
        Rate rate = new Rate(count, periodMillis);
        SplittableRandom random = new SplittableRandom(count);
        PriorityQueue<Report> reports = new PriorityQueue<>(Comparator.comparingLong(Report::atNanos));
        List<Long> calls = new ArrayList<>();
        long origin = 0;
        boolean isLate = false;

        for (long now = 0; now < 600 * SECOND; now += random.nextLong(MILLI, 20 * MILLI)) {
            isLate ^= random.nextInt(200) == 0;
            if (random.nextInt(2000) == 0) {
                queue = new PermitQueue(queue.rates());
                origin = now;
            }
            while (!reports.isEmpty() && reports.peek().atNanos() <= now) {
                Report report = reports.remove();
                if (report.owner().equals(queue)) {
                    queue.report(now - origin, report.permitId(), true);
                }
            }
            for (int index = 0; index < 4 && queue.size() < 10; index++) {
                request(now - origin, now + "/" + index, rate);
            }
            for (PermitQueue.Output output : queue.advance(now - origin)) {
                if (output instanceof PermitQueue.Grant grant) {
                    long arrival = now + (isLate ? Rate.VALIDITY_NANOS + rate.marginNanos() : 0);
                    calls.add(arrival);
                    reports.add(new Report(arrival + (random.nextInt(20) == 0 ? 9 * SECOND : 0), queue, grant.key()));
                } else if (output instanceof PermitQueue.Wake wake) {
                    request(now - origin, wake.waiter().key(), rate);
                }
            }
        }

        calls.sort(null);
        assertThat(calls).hasSizeGreaterThan(20 * count);
        for (int last = count; last < calls.size(); last++) {
            assertThat(calls.get(last) - calls.get(last - count)).isGreaterThan(periodMillis * MILLI);
        }
    }

    /** Owners live for seconds or hours, and only what they have stored before a grant reaches the next one. */
    @ParameterizedTest
    @CsvSource({"1, 60000", "4, 600000", "2, 3600000"})
    void short_lived_owners_keep_a_slow_rate_and_use_it(int count, long periodMillis) {
        Rate rate = new Rate(count, periodMillis);
        SplittableRandom random = new SplittableRandom(count);
        List<Long> calls = new ArrayList<>();
        long end = 100 * periodMillis * MILLI;

        for (long origin = 0; origin < end; ) {
            long lifetime = random.nextLong(rate.intervalNanos() * (random.nextInt(10) == 0 ? 5 : 1));
            for (long now = 0; now < lifetime; now += random.nextLong(2 * SECOND)) {
                queue.updateRates(now);
                if (random.nextInt(4) > 0) {
                    request(now, "call", rate);
                }
                for (PermitQueue.Output output : queue.advance(now)) {
                    if (output instanceof PermitQueue.Grant && random.nextInt(10) == 0) {
                        queue.report(now, "call", false);
                    } else if (output instanceof PermitQueue.Grant) {
                        calls.add(origin + now + (random.nextBoolean() ? Rate.VALIDITY_NANOS + rate.marginNanos() : 0));
                    }
                }
            }
            queue = new PermitQueue(queue.rates());
            origin += lifetime;
        }

        assertThat(calls).hasSizeGreaterThan(50 * count);
        for (int last = count; last < calls.size(); last++) {
            assertThat(calls.get(last) - calls.get(last - count)).isGreaterThan(periodMillis * MILLI);
        }
    }

    @Test
    void a_woken_call_that_does_not_return_loses_its_place_to_the_next() {
        queue.pause(0, 10 * SECOND);
        List.of("gone", "also gone", "next").forEach(key -> request(0, key, ONE_A_SECOND));

        List<PermitQueue.Output> outputs = new ArrayList<>();
        for (long now = 0; now < 20 * SECOND; now = queue.nextDueNanos(now)) {
            queue.updateRates(now);
            outputs.addAll(queue.advance(now));
        }

        assertThat(outputs)
                .extracting(output -> ((PermitQueue.Wake) output).waiter().key())
                .containsExactly("gone", "also gone", "next");
        assertThat(queue.size()).isZero();
    }

    @Test
    void a_call_that_returns_late_goes_ahead_of_younger_ones_that_have_been_woken() {
        queue.pause(0, 10 * SECOND);
        for (int age = 0; age < 10; age++) {
            queue.request(0, waiter("call " + age, age), null, ONE_A_SECOND, "permit " + age);
        }
        queue.advance(10 * SECOND);
        queue.advance(14 * SECOND);

        queue.request(14 * SECOND, waiter("call 0", 0), null, ONE_A_SECOND, "late");

        assertThat(queue.advance(14 * SECOND)).contains(new PermitQueue.Grant("call 0", 0));
    }

    @Test
    void an_unused_permit_frees_its_turn() {
        Rate hourly = new Rate(1, 3_600_000);
        request(0, "unused", hourly);
        queue.advance(0);

        queue.report(SECOND, "unused", false);
        request(SECOND, "next", hourly);

        assertThat(queue.advance(SECOND)).containsExactly(new PermitQueue.Grant("next", 0));
    }

    @Test
    void a_busy_limit_has_nothing_new_to_store() {
        request(0, "call", ONE_A_SECOND);
        List<StoredRate> stored = queue.rates();

        for (long now = 0; now < 3600 * SECOND; now += 2 * SECOND) {
            queue.updateRates(now);
            assertThat(queue.rates()).isEqualTo(stored);
            request(now, "call", ONE_A_SECOND);
            queue.advance(now);
            queue.report(now, "call", true);
        }
    }

    @Test
    void a_full_queue_sends_further_calls_to_sleep_without_a_place() {
        for (int number = 0; number < PermitQueue.MAX_QUEUED; number++) {
            request(0, "call " + number, ONE_A_SECOND);
        }

        List<PermitQueue.Output> outputs = request(0, "extra", ONE_A_SECOND);

        assertThat(outputs).containsExactly(new PermitQueue.Sleep(waiter("extra", 0), PermitQueue.MAX_SLEEP_NANOS));
        assertThat(queue.size()).isEqualTo(PermitQueue.MAX_QUEUED);
    }

    @Test
    void a_call_that_has_not_used_its_permit_is_woken_once_more() {
        request(0, "call", ONE_A_SECOND);
        queue.advance(0);

        queue.report(SECOND, "call", false);

        assertThat(queue.advance(10 * SECOND)).isEmpty();
        assertThat(queue.advance(11 * SECOND)).containsExactly(new PermitQueue.Wake(waiter("call", 0)));
        assertThat(queue.advance(60 * SECOND)).isEmpty();
    }

    @Test
    void the_number_of_rates_is_bounded() {
        for (int calls = 1; calls <= 20; calls++) {
            request(0, "call " + calls, new Rate(calls, 1000));
        }

        assertThat(queue.rates()).hasSize(PermitQueue.MAX_RATES);
    }

    @Test
    void the_last_rate_is_dropped_only_when_no_call_waits() {
        queue.pause(0, 3600 * SECOND);
        request(0, "call", ONE_A_SECOND);

        queue.updateRates(600 * SECOND);
        List<StoredRate> whileWaiting = queue.rates();
        queue.leave(600 * SECOND, 0, "call");
        queue.updateRates(600 * SECOND);

        assertThat(whileWaiting).extracting(StoredRate::rate).containsExactly(ONE_A_SECOND);
        assertThat(queue.rates()).isEmpty();
    }

    private List<PermitQueue.Output> request(long nowNanos, String key, Rate rate) {
        return queue.request(nowNanos, waiter(key, 0), null, rate, key);
    }

    private static Waiter waiter(String key, long sinceMillis) {
        return new Waiter(key, "Order", key, "1", sinceMillis);
    }
}
