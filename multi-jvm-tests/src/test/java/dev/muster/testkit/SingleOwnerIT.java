package dev.muster.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.observation.TurnObserver;
import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Request;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The entities of these tests report nothing themselves. */
class SingleOwnerIT {
    /** Has a timer that is overdue when a pause ends. */
    static final class Ticker extends Entity<Ticker> {
        record Tick() implements Request<Ticker, Void> {}

        record GetPid() implements Request<Ticker, Long> {}

        Ticker() {
            on(Tick.class, tick -> done());
            on(GetPid.class, get -> reply(ProcessHandle.current().pid()));
        }

        @Override
        protected void onActivate() {
            timers().every("tick", Duration.ofMillis(10), new Tick());
        }
    }

    /** A dry run has no node leases, and leaves the downing to Pekko. */
    @ClusterTest(
            entities = Ticker.class,
            jvmFlags = {"-Dmuster.downing.dry-run=on", "-Dpekko.cluster.split-brain-resolver.stable-after=3s"})
    static class WithoutFencing {
        @Test
        void pause(Cluster cluster) {
            pauseOwnerUntilReplaced(cluster);
        }
    }

    /** Reports a turn of an imaginary second instance between two turns of the real one. */
    @ClusterTest(nodes = 1, entities = Counter.class)
    static class WithSecondInstance {
        @Test
        void count(Cluster cluster) {
            cluster.node("n1").run(node -> {
                node.entity(Counter.class, "a").await(new Counter.Add(1));
                TurnObserver.forInstance(node.self().node().address(), "Counter", "a")
                        .onTurnPermitted(System.nanoTime());
                node.entity(Counter.class, "a").await(new Counter.Get());
            });
        }
    }

    static final class Farewell extends Entity<Farewell> {
        record Leave() implements Request<Farewell, Void> {}

        Farewell() {
            on(Leave.class, leave -> done());
        }

        /** Reports a turn of an imaginary second instance, after this one's last handler. */
        @Override
        protected void onPassivate() {
            TurnObserver.forInstance(System.getProperty("address"), "Farewell", id())
                    .onTurnPermitted(System.nanoTime());
        }
    }

    static final class BriefFarewell implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.entity(
                    Farewell.class, Farewell::new, EntitySettings.defaults().withPassivateAfter(Duration.ofSeconds(1)));
        }
    }

    @ClusterTest(nodes = 1, setup = BriefFarewell.class)
    static class WithLatePassivation {
        @Test
        void leave(Cluster cluster) {
            cluster.node("n1").run(node -> {
                System.setProperty("address", node.self().node().address());
                node.entity(Farewell.class, "a").await(new Farewell.Leave());
            });
            cluster.await(
                    "the overlap is reported",
                    Cluster.PATIENCE,
                    () -> cluster.collectReports().firstOverlap().isPresent());
        }
    }

    @Test
    @Tag("extended")
    void on_passivate_counts_as_an_effect() {
        LaunchedTests launched = LaunchedTests.of(WithLatePassivation.class, Map.of("cluster.stall-bound", "10m"));

        assertThat(launched.failure()).hasMessageStartingWith("Farewell [a] had two owners");
    }

    @Test
    @Tag("extended")
    void a_test_without_assertions_fails_if_two_instances_overlap() {
        LaunchedTests launched = LaunchedTests.of(WithSecondInstance.class, Map.of("cluster.stall-bound", "10m"));

        assertThat(launched.failure()).hasMessageStartingWith("Counter [a] had two owners");
    }

    @Test
    @Tag("slow")
    @ClusterTest(entities = Ticker.class)
    void a_paused_owner_that_is_replaced_passes(Cluster cluster) {
        pauseOwnerUntilReplaced(cluster);

        assertThat(cluster.collectReports().firstOverlap()).isEmpty();
    }

    @Test
    @Tag("slow")
    void the_same_test_fails_when_fencing_is_switched_off() {
        LaunchedTests launched = LaunchedTests.of(WithoutFencing.class, Map.of("cluster.stall-bound", "10m"));

        assertThat(launched.failure())
                .isInstanceOf(AssertionError.class)
                .hasMessageMatching("Ticker \\[a] had two owners: it had effects on (n\\d) .*, and on (?!\\1)n\\d .*");
    }

    private static void pauseOwnerUntilReplaced(Cluster cluster) {
        cluster.awaitAllUp();
        cluster.await("the entity is active", Cluster.PATIENCE, () -> askForPid(cluster.node("n1")) > 0);
        ClusterNode owner = cluster.ownerOf(Ticker.class, "a");
        ClusterNode other = cluster.anyOther(owner);

        owner.pause();
        cluster.await("another node has taken over", Cluster.PATIENCE, () -> askForPid(other) != owner.pid());
        owner.resume();
        owner.awaitTerminated(Cluster.PATIENCE);
    }

    private static long askForPid(ClusterNode via) {
        return via.call(node -> node.entity(Ticker.class, "a").await(new Ticker.GetPid()));
    }
}
