package dev.muster.suites;

import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterEvent;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.formation.MemberChanged;
import dev.muster.testkit.formation.MemberChanged.Kind;
import java.util.SortedSet;
import java.util.TreeSet;

/** Queries the membership events that nodes have reported since a given time. */
final class MembershipEventQueries {
    private MembershipEventQueries() {}

    /** Returns the subject addresses of all events of this kind, from any node. */
    static SortedSet<String> about(Cluster cluster, Kind kind, long sinceNanos) {
        SortedSet<String> addresses = new TreeSet<>();
        cluster.events().stream()
                .filter(event -> isOf(event, kind, sinceNanos))
                .forEach(event -> event.as(MemberChanged.class).ifPresent(change -> addresses.add(change.address())));
        return addresses;
    }

    /** Waits until the node reports an event of this kind. */
    static void await(ClusterNode node, Kind kind, long sinceNanos) {
        node.awaitEvent(node + " is told " + kind, Cluster.PATIENCE, event -> isOf(event, kind, sinceNanos));
    }

    private static boolean isOf(ClusterEvent event, Kind kind, long sinceNanos) {
        return event.nanos() - sinceNanos >= 0
                && event.as(MemberChanged.class)
                        .filter(change -> change.kind() == kind)
                        .isPresent();
    }
}
