package dev.muster.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultPlan;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.EntityRef;
import dev.muster.testkit.history.Event;
import dev.muster.testkit.history.History;
import dev.muster.testkit.history.Outcome;
import dev.muster.testkit.process.RemoteCall;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.engine.TestExecutionResult;

class WorkloadIT {
    private static final FaultPlan NO_FAULTS = new FaultPlan(List.of());

    private static final AtomicLong QUERIES = new AtomicLong();

    /** The pause and the partition are long enough for a failover. */
    private static final String EVERY_KIND = """
            1s  crash n1 2s
            15s partition n3|n1,n2 10s
            27s crash n3 1s
            42s pause n2 10s
            """;

    static final class Caching implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.entity(Counter.class, () -> new Counter(Counter.Bug.CACHES_THE_TOTAL));
        }
    }

    static final class Throwing implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.entity(Counter.class, () -> new Counter(Counter.Bug.THROWS_AT_THREE));
        }
    }

    static final class ThrowingAfterCommit implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.entity(Counter.class, () -> new Counter(Counter.Bug.THROWS_AFTER_COMMIT));
        }
    }

    static final class FailingReplies implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.entity(Counter.class, () -> new Counter(Counter.Bug.PIPE_FAILS_ONCE));
        }
    }

    static final class FailingForGood implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.entity(Counter.class, () -> new Counter(Counter.Bug.FAILS_LIKE_A_FAULT));
        }
    }

    static final class Rejecting implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.entity(Counter.class, () -> new Counter(Counter.Bug.REJECTS_FROM_THREE));
        }
    }

    @ClusterTest(nodes = 3, setup = Caching.class)
    static class CachedVisits extends VisitsUnderFaultsIT {
        @Override
        @ClusterProperty(
                faults = {FaultKind.CRASH, FaultKind.PAUSE, FaultKind.PARTITION},
                shrinkTries = 0)
        void counts_every_visit_once(Cluster cluster, FaultPlan plan) {
            super.counts_every_visit_once(cluster, plan);
        }
    }

    @ClusterTest(nodes = 1, setup = Throwing.class)
    static class ThrowingVisits {
        @Test
        void count(Cluster cluster) {
            countVisits(cluster, FaultPlan.parse("60s restart n1"));
        }
    }

    @Test
    @Tag("slow")
    void the_test_in_the_guide_passes_a_correct_application(@TempDir Path directory) throws IOException {
        LaunchedTests launched = launchUnderEveryKind(VisitsUnderFaultsIT.class, directory);

        assertThat(launched.results().values()).containsExactly(TestExecutionResult.successful());
    }

    @Test
    @Tag("slow")
    void the_test_in_the_guide_catches_a_count_that_a_failover_loses(@TempDir Path directory) throws IOException {
        LaunchedTests launched = launchUnderEveryKind(CachedVisits.class, directory);

        assertThat(launched.failure()).hasMessageStartingWith("the history does not pass: counter range: lost: ");
    }

    @Test
    @Tag("extended")
    void a_failed_test_begins_with_the_first_exception_of_the_application() {
        LaunchedTests launched = LaunchedTests.of(ThrowingVisits.class, Map.of("cluster.stall-bound", "10m"));

        String firstLine = "Counter [home] on n1 threw java.lang.IllegalStateException: planted";
        assertThat(launched.failure())
                .hasMessageStartingWith(firstLine + "\n\tat " + Counter.class.getName())
                .hasMessageContaining("An entity of the workload has thrown");
        assertThat(launched.printed()).contains(" failed: java.lang.AssertionError: " + firstLine);
    }

    @Test
    @Tag("extended")
    @ClusterTest(nodes = 1, setup = Rejecting.class)
    void rejected_requests_do_not_count_and_must_not_be_the_only_ones(Cluster cluster, History history) {
        cluster.node("n1").run(node -> node.entity(Counter.class, "home").await(new Counter.Add(2)));

        countVisits(cluster, NO_FAULTS);

        assertThat(history.transcript().events())
                .anyMatch(event ->
                        event instanceof Event.Ended ended && ended.outcome().equals(new Outcome.Failed("rejected")));
        assertThatThrownBy(() -> countVisits(cluster, NO_FAULTS)).hasMessageStartingWith("The entities rejected all");
    }

    @Test
    @Tag("slow")
    @ClusterTest(nodes = 2, entities = Counter.class, faults = FaultKind.CLOCK)
    void a_correct_application_passes_although_a_clock_jumps(Cluster cluster) {
        countVisits(cluster, FaultPlan.parse("0s clock n1 +2h 4s\n5s clock n2 -2h 4s"));
    }

    @Test
    @Tag("extended")
    @ClusterTest(nodes = 1, entities = Counter.class)
    void a_request_that_differs_from_its_first_attempt_is_reported_as_a_mistake_of_the_test(Cluster cluster) {
        cluster.node("n1")
                .run(node ->
                        node.entity(Counter.class, "home").once("workload 1-1").await(new Counter.Add(2)));

        assertThatThrownBy(() -> countVisits(cluster, NO_FAULTS))
                .hasMessageContaining("request must return an equal request for [home] each time");
    }

    @Test
    @Tag("extended")
    @ClusterTest(nodes = 1, entities = Counter.class)
    void a_query_that_throws_or_returns_null_is_reported_as_a_mistake_of_the_test(Cluster cluster) {
        assertThatThrownBy(() -> countWith(cluster, counter -> null))
                .hasMessageContaining("query returned null for [home]");
        assertThatThrownBy(() -> countWith(
                        cluster, counter -> Math.toIntExact(Long.MAX_VALUE - counter.await(new Counter.Get()))))
                .hasMessageContaining("query threw java.lang.ArithmeticException: integer overflow for [home]");
    }

    @Test
    @Tag("extended")
    @ClusterTest(nodes = 1, setup = Throwing.class)
    void an_exception_of_another_entity_does_not_turn_a_passing_failure_into_a_final_one(Cluster cluster) {
        cluster.node("n1").run(node -> node.entity(Counter.class, "other").await(new Counter.Add(3)));
        assertThatThrownBy(() -> cluster.node("n1")
                        .run(node -> node.entity(Counter.class, "other").await(new Counter.Add(1))))
                .hasMessageContaining("planted");
        cluster.node("n1").run(node -> node.entity(Counter.class, "home").await(new Counter.Add(4)));

        countWith(cluster, counter -> {
            if (QUERIES.incrementAndGet() == 1) {
                throw new EntityFailed("Counter [home] could not start: the store is down");
            }
            return counter.await(new Counter.Get());
        });

        long queries = cluster.node("n1").call(node -> QUERIES.get());
        assertThat(queries).isGreaterThan(1);
    }

    @Test
    @Tag("extended")
    @ClusterTest(nodes = 1, setup = ThrowingAfterCommit.class)
    void an_exception_that_no_caller_sees_fails_the_workload(Cluster cluster) {
        assertThatThrownBy(() -> countVisits(cluster, NO_FAULTS))
                .hasMessageContaining("An entity of the workload has thrown");
    }

    @Test
    @Tag("extended")
    @ClusterTest(nodes = 1, setup = FailingReplies.class)
    void a_failure_that_is_stored_under_a_key_is_an_unknown_outcome(Cluster cluster, History history) {
        countVisits(cluster, NO_FAULTS);

        assertThat(history.transcript().events())
                .anyMatch(event -> event instanceof Event.Ended ended
                        && ended.outcome().equals(new Outcome.Unknown("the entity failed")));
    }

    @Test
    @Tag("extended")
    @ClusterTest(nodes = 1, entities = SingleOwnerIT.Ticker.class)
    void an_entity_that_stores_nothing_is_refused_at_once(Cluster cluster) {
        assertThatThrownBy(() -> cluster.checkWorkload(
                        NO_FAULTS,
                        SingleOwnerIT.Ticker.class,
                        List.of("a"),
                        id -> new SingleOwnerIT.Ticker.Tick(),
                        ticker -> 0))
                .hasMessageContaining("Ticker stores nothing");
    }

    @Test
    @Tag("slow")
    @ClusterTest(nodes = 1, setup = FailingForGood.class)
    void an_entity_whose_writes_fail_for_good_fails_the_workload(Cluster cluster) {
        assertThatThrownBy(() -> countVisits(cluster, NO_FAULTS))
                .hasMessageContaining("every entity accepts or rejects a request");
    }

    private static void countWith(Cluster cluster, RemoteCall<EntityRef<Counter>, Number> query) {
        cluster.checkWorkload(NO_FAULTS, Counter.class, List.of("home"), id -> new Counter.Add(1), query);
    }

    private static void countVisits(Cluster cluster, FaultPlan plan) {
        cluster.checkWorkload(
                plan,
                Counter.class,
                List.of("home"),
                id -> new Counter.Add(1),
                counter -> counter.await(new Counter.Get()));
    }

    private static LaunchedTests launchUnderEveryKind(Class<?> test, Path directory) throws IOException {
        Path plan = Files.writeString(directory.resolve("plan.txt"), EVERY_KIND);
        return LaunchedTests.of(test, Map.of("cluster.plan", plan.toString(), "cluster.stall-bound", "10m"));
    }
}
