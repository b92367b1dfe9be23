package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The retries of refused asks with a key never change the order in which one sender has made them. */
class KeyOrderTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final List<CompletableFuture<Void>> calls = new ArrayList<>();
    private final List<Integer> committed = new ArrayList<>();
    private ClusterKit app;

    static final class Log extends EventSourcedEntity<Log, Integer, Log.Appended> {
        record Append(int number) implements Request<Log, Void> {}

        record Crash() implements Request<Log, Void> {}

        record Appended(int number) {}

        Log(List<Integer> committed) {
            super(0);
            on(
                    Append.class,
                    append -> persist(new Appended(append.number()))
                            .thenRun(count -> committed.add(append.number()))
                            .thenDone());
            on(Crash.class, crash -> {
                throw new IllegalStateException("crash");
            });
        }

        @Override
        protected Integer apply(Integer count, Appended event) {
            return count + 1;
        }
    }

    @AfterEach
    void close() {
        app.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void a_backlog_beyond_the_limit_of_plain_asks_runs_in_order(int nodes) {
        start(nodes);

        append(2500);
        app.advance(TIMEOUT);

        assertAllCommittedInOrder();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void calls_that_are_made_during_an_outage_of_the_store_succeed_in_order(int nodes) {
        start(nodes);
        append(3);
        app.advance(Duration.ofSeconds(1));

        app.cluster().store().setDown(true);
        appendSteadily();
        app.cluster().store().setDown(false);
        appendSteadily();
        app.advance(TIMEOUT);

        assertAllCommittedInOrder();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void calls_that_are_made_during_a_restart_backoff_succeed_in_order(int nodes) {
        start(nodes);
        IntStream.range(0, 5).forEach(crash -> app.entity(Log.class, "log").tell(new Log.Crash()));

        appendSteadily();
        app.advance(TIMEOUT);

        assertAllCommittedInOrder();
    }

    @ParameterizedTest
    @EnumSource(names = {"STORE_FAILURE", "UNKNOWN_WRITE_OUTCOME", "LATE_COMMIT", "LOST_LEASE"})
    void calls_that_are_on_their_way_when_the_entity_stops_do_not_make_earlier_ones_fail(InjectedFault fault) {
        start(1);
        app.injectFaults(fault);

        for (int step = 0; step < 500; step++) {
            append(1);
            app.advance(Duration.ofMillis(step % 8 == 0 ? 100 : 1));
        }
        app.stopFaults();
        app.advance(TIMEOUT);

        assertThat(calls).allSatisfy(call -> assertThat(call).isCompleted());
        assertThat(committed).isSorted();
        assertThat(app.state(Log.class, "log")).isEqualTo(500);
    }

    @Test
    void calls_without_time_for_a_retry_succeed_again_after_an_outage() {
        start(1);
        EntityRef<Log> log = app.entity(Log.class, "log");
        log.await(new Log.Append(0));
        app.cluster().store().setDown(true);
        var failed = log.once("failed").ask(new Log.Append(1), Duration.ofMillis(100));
        app.advance(Duration.ofSeconds(10));
        app.cluster().store().setDown(false);
        app.advance(Duration.ofSeconds(10));

        app.await(log.once("later").ask(new Log.Append(2), Duration.ofMillis(100)));

        assertThat(failed).isCompletedExceptionally();
        assertThat(committed).containsExactly(0, 2);
    }

    private void start(int nodes) {
        app = ClusterKit.of(ClusterKit.application().entity(Log.class, () -> new Log(committed)), nodes);
    }

    private void appendSteadily() {
        for (int step = 0; step < 50; step++) {
            append(2);
            app.advance(Duration.ofMillis(100));
        }
    }

    private void append(int count) {
        for (int index = 0; index < count; index++) {
            int number = calls.size();
            calls.add(app.entity(Log.class, "log")
                    .once("key-" + number)
                    .ask(new Log.Append(number), TIMEOUT)
                    .toCompletableFuture());
        }
    }

    private void assertAllCommittedInOrder() {
        assertThat(calls).allSatisfy(call -> assertThat(call).isCompleted());
        assertThat(committed).isEqualTo(IntStream.range(0, calls.size()).boxed().toList());
    }
}
