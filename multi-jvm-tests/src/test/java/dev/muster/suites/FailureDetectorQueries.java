package dev.muster.suites;

import dev.muster.membership.MembershipEvent;
import dev.muster.membership.PeerHealth;
import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Inspects the failure detector of every node in a cluster. */
final class FailureDetectorQueries {
    /** The membership events received in this node's JVM, in order. A test produces a few dozen. */
    private static final Queue<MembershipEvent> TOLD = new ConcurrentLinkedQueue<>();

    private FailureDetectorQueries() {}

    /**
     * Waits until all nodes are up and see each other as alive, then starts recording membership events on each. The
     * events stay in the node's JVM, so none is missed between polls or while the node is paused.
     */
    static void begin(Cluster cluster) {
        cluster.awaitAllUp();
        awaitAllAlive(cluster);
        cluster.nodes().forEach(node -> node.run(member -> member.membership().subscribe(TOLD::add)));
    }

    /** Waits until every node sees every other node as alive. */
    static void awaitAllAlive(Cluster cluster) {
        int others = cluster.nodes().size() - 1;
        cluster.awaitOnAll("every node holds every other for alive", node -> alive(node) == others);
    }

    private static long alive(Node node) {
        return node.membership().health().peers().stream()
                .filter(peer -> peer.liveness() == PeerHealth.Liveness.ALIVE)
                .count();
    }

    /**
     * Returns the subject address of each event of this type that {@code node} received, in order and including
     * duplicates.
     */
    static List<String> toldTo(ClusterNode node, Class<? extends MembershipEvent> kind) {
        return node.call(member -> {
            List<String> about = new ArrayList<>();
            TOLD.stream()
                    .filter(kind::isInstance)
                    .forEach(event -> about.add(event.node().address()));
            return about;
        });
    }

    /**
     * Returns the result of {@link #toldTo} by node name, for every running node that is not paused. Nodes without such
     * events are omitted.
     */
    static Map<String, List<String>> told(Cluster cluster, Class<? extends MembershipEvent> kind) {
        Map<String, List<String>> told = new TreeMap<>();
        for (ClusterNode node : cluster.awake()) {
            List<String> about = toldTo(node, kind);
            if (!about.isEmpty()) {
                told.put(node.name(), about);
            }
        }
        return told;
    }

    /** Returns whether no node other than the one at {@code address} was reported as unreachable. */
    static boolean onlyUnreachable(String address, Cluster cluster) {
        return told(cluster, MembershipEvent.Unreachable.class).values().stream()
                .flatMap(List::stream)
                .allMatch(address::equals);
    }

    /** Returns whether no node was reported as unreachable. */
    static boolean nobodyUnreachable(Cluster cluster) {
        return told(cluster, MembershipEvent.Unreachable.class).isEmpty();
    }

    /** Returns the incarnation of {@code subject} as seen by each other node that is not paused, by node name. */
    static Map<String, Long> incarnations(ClusterNode subject, Cluster cluster) {
        String address = subject.address();
        Map<String, Long> incarnations = new TreeMap<>();
        for (ClusterNode node : cluster.awake()) {
            List<Long> known = node.call(member -> new ArrayList<>(member.membership().health().peers().stream()
                    .filter(peer -> peer.node().address().equals(address))
                    .map(PeerHealth::incarnation)
                    .toList()));
            known.forEach(incarnation -> incarnations.put(node.name(), incarnation));
        }
        return incarnations;
    }

    /** Returns the minimum time that a suspect has to refute before it becomes unreachable. */
    static Duration leastSuspicion(ClusterNode node) {
        return setting(node, "suspicion.least");
    }

    /** Returns the maximum timeout of a direct probe. */
    static Duration probeTimeout(ClusterNode node) {
        return setting(node, "probe.most-timeout");
    }

    private static Duration setting(ClusterNode node, String name) {
        return node.call(member -> {
            var swim = member.system().settings().config().getConfig("muster.swim");
            return swim.getDuration(swim.getString("profile").toLowerCase(Locale.ROOT) + "." + name);
        });
    }
}
