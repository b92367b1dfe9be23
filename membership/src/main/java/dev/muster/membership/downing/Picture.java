package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.Isolation;
import dev.muster.membership.swim.Status;
import java.util.Collections;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * An immutable snapshot of the cluster as one node sees it, which is the input to a downing decision. It combines the
 * state that Pekko Cluster gossips with the local state of the SWIM failure detector.
 *
 * @param census the members of this node's data center
 * @param accusations the reports of which members cannot reach which others
 * @param seen the members that have seen the latest gossip state
 * @param statuses the status of each member according to SWIM; empty if SWIM is not running
 * @param isolation whether this node receives messages from any other node; {@code statuses} is unreliable while it
 *     does not
 */
public record Picture(
        Census census,
        SortedSet<Accusation> accusations,
        SortedSet<NodeId> seen,
        SortedMap<NodeId, Status> statuses,
        Isolation isolation) {
    /** The snapshot of a node that has no information about the cluster yet. */
    public static final Picture EMPTY = new Picture(
            Census.EMPTY,
            Collections.emptySortedSet(),
            Collections.emptySortedSet(),
            Collections.emptySortedMap(),
            Isolation.CONNECTED);

    /** Creates a snapshot with unmodifiable copies of the collections. */
    public Picture {
        accusations = Collections.unmodifiableSortedSet(new TreeSet<>(accusations));
        seen = Collections.unmodifiableSortedSet(new TreeSet<>(seen));
        statuses = Collections.unmodifiableSortedMap(new TreeMap<>(statuses));
    }

    /**
     * Returns whether a member that is reported as unreachable is nevertheless known to be alive, in which case only a
     * link is broken. The result comes from SWIM if SWIM has a status for the member and this node is not isolated.
     * Otherwise, the member counts as alive if it has seen the latest gossip state.
     */
    public boolean isHeard(NodeId accused) {
        Status status = statuses.get(accused);
        boolean hasSwimStatus = isolation == Isolation.CONNECTED && status != null;
        return hasSwimStatus ? status == Status.ALIVE : seen.contains(accused);
    }

    /** Returns a new set of the members that at least one member reports as unreachable. */
    public SortedSet<NodeId> accused() {
        SortedSet<NodeId> accused = new TreeSet<>();
        accusations.forEach(accusation -> accused.add(accusation.accused()));
        return accused;
    }

    /**
     * Returns a new set of the members whose process may have exited, and whose ports are therefore worth probing.
     * These are the members that are reported as unreachable, are down, or are not alive according to SWIM.
     */
    public SortedSet<NodeId> doubted() {
        SortedSet<NodeId> doubted = accused();
        for (Voter voter : census.voters()) {
            if (voter.phase() == Phase.DOWN || isSuspectedBySwim(voter.node())) {
                doubted.add(voter.node());
            }
        }
        doubted.removeIf(node -> census.find(node).isEmpty());
        return doubted;
    }

    /**
     * Returns whether {@code node} has been replaced by a restart: SWIM no longer lists it, but lists a live node with
     * the same host and port and a different uid.
     */
    public boolean isAnotherThere(NodeId node) {
        SortedMap<NodeId, Status> atSameAddress = statuses.subMap(
                new NodeId(node.host(), node.port(), Long.MIN_VALUE),
                new NodeId(node.host(), node.port(), Long.MAX_VALUE));
        return !atSameAddress.containsKey(node) && atSameAddress.containsValue(Status.ALIVE);
    }

    /**
     * Returns whether SWIM has a status other than alive for {@code node}. Always false while this node is isolated.
     */
    boolean isSuspectedBySwim(NodeId node) {
        return isolation == Isolation.CONNECTED && statuses.getOrDefault(node, Status.ALIVE) != Status.ALIVE;
    }
}
