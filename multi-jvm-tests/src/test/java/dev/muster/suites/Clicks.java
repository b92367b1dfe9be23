package dev.muster.suites;

import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import java.util.Collection;

/** A replicated counter that every node increments. */
final class Clicks {
    private Clicks() {}

    /** Increments the counter once on each of the nodes. */
    static void add(Collection<ClusterNode> nodes) {
        nodes.forEach(node -> node.run(member -> member.counters().get("clicks").increment()));
    }

    /** Waits until the counter has the given value on every running node. */
    static void awaitOnAll(Cluster cluster, long value) {
        cluster.awaitOnAll(
                "the replicated counter is " + value,
                member -> member.counters().get("clicks").value() == value);
    }
}
