package dev.muster.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.opentest4j.TestAbortedException;

@Timeout(600)
@Tag("extended")
class ConditionWaiterTest {
    private static final String SITUATION = "n1 sees n2";
    private static final Duration NO_STALL = Duration.ZERO;

    private final NodeEventLog events = new NodeEventLog();

    @Test
    void a_held_condition_is_checked_at_the_start_at_the_end_and_in_between() {
        AtomicInteger looks = new AtomicInteger();
        long beginNanos = System.nanoTime();

        waiter(() -> NO_STALL).assertHoldsFor("it holds", Duration.ofMillis(300), () -> looks.incrementAndGet() > 0);

        assertThat(Duration.ofNanos(System.nanoTime() - beginNanos)).isGreaterThanOrEqualTo(Duration.ofMillis(300));
        assertThat(looks).hasValueGreaterThanOrEqualTo(2);
    }

    @Test
    void a_condition_that_stops_holding_fails_immediately_with_diagnostics() {
        Iterator<Boolean> answers = List.of(true, true, false).iterator();

        assertThatThrownBy(() -> waiter(() -> NO_STALL).assertHoldsFor("it holds", Duration.ofHours(1), answers::next))
                .isInstanceOf(AssertionError.class)
                .hasMessageMatching("Condition stopped holding after \\d+\\.\\d+ s: it holds\n" + SITUATION);
    }

    @Test
    void a_held_condition_that_throws_counts_as_false() {
        assertThatThrownBy(() ->
                        waiter(() -> NO_STALL).assertHoldsFor("it holds", Duration.ZERO, ConditionWaiterTest::thrown))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("it holds\nfailure: no answer\n" + SITUATION)
                .hasRootCauseMessage("no answer");
    }

    @Test
    void a_timeout_reports_the_last_failure_and_the_diagnostics() {
        assertThatThrownBy(() ->
                        waiter(() -> NO_STALL).awaitCondition("it holds", Duration.ZERO, ConditionWaiterTest::thrown))
                .isInstanceOf(AssertionError.class)
                .hasMessage("Timed out after 0.0 s: it holds\nlast failure: no answer\n" + SITUATION);
    }

    @Test
    void a_failed_assertion_in_a_condition_is_retried() {
        AtomicInteger looks = new AtomicInteger();

        waiter(() -> NO_STALL).awaitCondition("three looks", Duration.ofSeconds(20), () -> {
            assertThat(looks.incrementAndGet()).isEqualTo(3);
            return true;
        });

        assertThat(looks).hasValue(3);
    }

    @Test
    void an_aborted_condition_ends_the_wait_immediately() {
        TestAbortedException impossible = new TestAbortedException("no such fault here");

        assertThatThrownBy(() -> waiter(() -> NO_STALL).awaitCondition("it holds", Duration.ofHours(1), () -> {
                    throw impossible;
                }))
                .isSameAs(impossible);
    }

    @Test
    void an_unexpected_node_exit_ends_the_wait() {
        ConditionWaiter hopeless = new ConditionWaiter(events, new Given(() -> NO_STALL, false, "n2 ended by itself"));

        assertThatThrownBy(() -> hopeless.awaitCondition("it holds", Duration.ofHours(1), () -> false))
                .hasMessageContaining("n2 ended by itself");
        assertThatThrownBy(() -> hopeless.assertHoldsFor("it holds", Duration.ofHours(1), () -> true))
                .hasMessageContaining("n2 ended by itself");
    }

    @Test
    void a_wait_is_extended_by_the_time_the_host_stalled() {
        AtomicInteger looks = new AtomicInteger();
        Supplier<Duration> stall = () -> looks.get() < 3 ? Duration.ofHours(1) : Duration.ofSeconds(2);

        assertThatThrownBy(() ->
                        waiter(stall).awaitCondition("it holds", Duration.ZERO, () -> looks.incrementAndGet() < 0))
                .hasMessageNotContaining("3600")
                .hasMessageContaining("Timed out after 0.0 s plus 2.0 s in which the host stalled: it holds");

        assertThat(looks.get()).isGreaterThanOrEqualTo(3);
    }

    @Test
    void an_event_wakes_a_wait() throws Exception {
        AtomicInteger looks = new AtomicInteger();
        CompletableFuture<String> found = CompletableFuture.supplyAsync(() -> waiter(() -> NO_STALL)
                .awaitValue("it is there", Duration.ofSeconds(20), () -> {
                    looks.incrementAndGet();
                    return events.findFirst(event -> true).map(ClusterEvent::node);
                }));

        int run = events.registerLaunch("n1");
        events.add(run, new ClusterEvent("n1", 0, "hello"));

        assertThat(found.get(2, TimeUnit.MINUTES)).isEqualTo("n1");
    }

    @Test
    void deadlines_are_suspended_while_a_node_is_debugged() {
        AtomicInteger looks = new AtomicInteger();
        ConditionWaiter debugging = new ConditionWaiter(events, new Given(() -> NO_STALL, true, ""));

        int found = debugging.awaitValue(
                "looked twice",
                Duration.ZERO,
                () -> looks.incrementAndGet() < 2 ? Optional.empty() : Optional.of(looks.get()));

        assertThat(found).isEqualTo(2);
    }

    private ConditionWaiter waiter(Supplier<Duration> stall) {
        return new ConditionWaiter(events, new Given(stall, false, ""));
    }

    /** A stub cluster context. A non-empty {@code loss} simulates an unexpected node exit. */
    private record Given(Supplier<Duration> stall, boolean isDebugged, String loss)
            implements ConditionWaiter.WaitContext {
        @Override
        public Duration stallTimeSince(long nanos) {
            return stall.get();
        }

        @Override
        public void requireNoUnexpectedExit() {
            assertThat(loss).isEmpty();
        }

        @Override
        public String describeState() {
            return SITUATION;
        }
    }

    private static boolean thrown() {
        throw new IllegalStateException("no answer");
    }
}
