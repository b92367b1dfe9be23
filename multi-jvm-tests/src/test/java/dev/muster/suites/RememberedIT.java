package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Remember;
import dev.muster.sharding.Request;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterEvent;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import dev.muster.testkit.history.Checks;
import dev.muster.testkit.history.Event;
import dev.muster.testkit.history.History;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that remembered entities, which are driven only by timers, stay active without receiving requests. */
@Tag("chaos")
@ClusterTest(nodes = 3, setup = RememberedIT.Remembering.class)
class RememberedIT {
    private static final List<String> SENTRIES =
            IntStream.range(0, 40).mapToObj(i -> "sentry-" + (i + 10)).toList();

    @Test
    void remembered_entities_reactivate_after_a_crash_a_rolling_restart_and_a_full_stop(
            Cluster cluster, History history) {
        post(cluster);

        cluster.node("n2").kill();
        awaitAll(cluster);
        cluster.node("n2").restart();
        cluster.rollingRestart();
        awaitAll(cluster);
        cluster.nodes().forEach(ClusterNode::kill);
        cluster.recover();
        awaitAll(cluster);

        assertThat(cluster.events())
                .filteredOn(event -> event.is(Event.Effect.class))
                .as("signs of life")
                .hasSizeGreaterThan(SENTRIES.size());
        Checks.singleInstance(history.transcript()).requireValid();
    }

    /** Prints the longest downtime of an entity, which includes up to 300 ms between two activity reports. */
    @Test
    void remembered_entities_reactivate_when_their_node_leaves(Cluster cluster) {
        post(cluster);
        long leavesNanos = System.nanoTime();

        cluster.node("n2").stop();

        awaitAll(cluster);
        long backNanos = System.nanoTime();
        cluster.await(
                "a sign of life of each",
                Cluster.PATIENCE,
                () -> cluster.events().stream()
                                .filter(event -> event.nanos() - backNanos > 0)
                                .flatMap(event -> event.as(Event.Effect.class).stream())
                                .map(Event.Effect::entity)
                                .distinct()
                                .count()
                        == SENTRIES.size());
        Map<String, Long> lastSigns = new HashMap<>();
        long longestNanos = 0;
        for (ClusterEvent event : cluster.events().stream()
                .sorted(Comparator.comparing(ClusterEvent::nanos))
                .toList()) {
            if (event.value() instanceof Event.Effect sign) {
                Long before = lastSigns.put(sign.entity(), event.nanos());
                if (before != null && event.nanos() - leavesNanos > 0) {
                    longestNanos = Math.max(longestNanos, event.nanos() - before);
                }
            }
        }
        System.out.println("longest time without a sign of life: " + longestNanos / 1_000_000 + " ms");
    }

    private static void post(Cluster cluster) {
        cluster.awaitAllUp();
        cluster.node("n1")
                .run(node ->
                        SENTRIES.forEach(name -> node.entity(Sentry.class, name).await(new Sentry.Begin())));
        awaitAll(cluster);
    }

    private static void awaitAll(Cluster cluster) {
        cluster.await("each sentry is at one place", Cluster.PATIENCE, () -> {
            List<String> living = new ArrayList<>();
            cluster.living().forEach(node -> living.addAll(node.call(member -> ActivationTracker.living())));
            assertThat(living).containsExactlyInAnyOrderElementsOf(SENTRIES);
            return true;
        });
    }

    /** Hosts {@code Sentry} as a remembered entity type. */
    static final class Remembering implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            new ActivationTracker().prepare(name, node);
            node.entity(Sentry.class, Sentry::new, EntitySettings.defaults().withRemember(Remember.ENTITIES));
        }
    }

    /** Handles a timer message ten times a second. */
    static final class Sentry extends Entity<Sentry> {
        record Begin() implements Request<Sentry, Void> {}

        record Look() implements Request<Sentry, Void> {}

        Sentry() {
            on(Begin.class, begin -> done());
            on(Look.class, look -> {
                ActivationTracker.acted(id());
                return done();
            });
        }

        @Override
        protected void onActivate() {
            ActivationTracker.began(id());
            timers().every("look", Duration.ofMillis(100), new Look());
        }

        @Override
        protected void onPassivate() {
            ActivationTracker.ended(id());
        }
    }
}
