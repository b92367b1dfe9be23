package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.MembershipEvent;
import dev.muster.membership.NodeId;
import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.Probe;
import java.io.Serializable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The event that a node has stopped listing the sessions of a removed member.
 *
 * @param millis the time since the node received the removal event
 */
record SessionsRemoved(long millis) implements Serializable {
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** Pushes this event for each member that is removed from now on. Runs in a node's JVM. */
    static void watch(Node node) {
        node.membership().subscribe(event -> {
            if (event instanceof MembershipEvent.Removed) {
                long sinceNanos = System.nanoTime();
                var unused = CompletableFuture.runAsync(() -> push(node, event.node(), sinceNanos));
            }
        });
    }

    private static void push(Node node, NodeId gone, long sinceNanos) {
        while (ReplicatedWrites.shows(node, gone)) {
            LockSupport.parkNanos(PAUSE_NANOS);
        }
        Probe.push(new SessionsRemoved(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - sinceNanos)));
    }

    /** Asserts that the node pushes this event, with a delay of less than one second. */
    static void requireSoon(Cluster cluster, ClusterNode node) {
        long millis = node.awaitEvent(
                        "the sessions of a removed member vanish",
                        Cluster.PATIENCE,
                        event -> event.as(SessionsRemoved.class).isPresent())
                .as(SessionsRemoved.class)
                .orElseThrow()
                .millis();
        cluster.note(node + " showed sessions for " + millis + " ms after their node's removal");
        assertThat(millis).as("at %s", node).isLessThan(1000);
    }
}
