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
 * All that one node sees when it decides: what the members have told each other through Pekko's gossip, and what SWIM holds of
 * them here.
 *
 * @param census the members of this node's data center
 * @param accusations who does not reach whom
 * @param seen who has seen the newest state of the gossip
 * @param statuses what SWIM holds of members; empty where it does not run
 * @param isolation whether this node hears anybody; what SWIM holds means nothing while it does not
 */
public record Picture(
        Census census,
        SortedSet<Accusation> accusations,
        SortedSet<NodeId> seen,
        SortedMap<NodeId, Status> statuses,
        Isolation isolation) {
    /** Nothing is known. */
    public static final Picture EMPTY = new Picture(
            Census.EMPTY,
            Collections.emptySortedSet(),
            Collections.emptySortedSet(),
            Collections.emptySortedMap(),
            Isolation.CONNECTED);

    /** Copies all. */
    public Picture {
        accusations = Collections.unmodifiableSortedSet(new TreeSet<>(accusations));
        seen = Collections.unmodifiableSortedSet(new TreeSet<>(seen));
        statuses = Collections.unmodifiableSortedMap(new TreeMap<>(statuses));
    }

    /** Whether an accused member is heard of all the same, so that it is the link that is broken. */
    public boolean isHeard(NodeId accused) {
        Status status = statuses.get(accused);
        boolean hasSwimStatus = isolation == Isolation.CONNECTED && status != null;
        return hasSwimStatus ? status == Status.ALIVE : seen.contains(accused);
    }

    /** Who is accused by anybody. */
    public SortedSet<NodeId> accused() {
        SortedSet<NodeId> accused = new TreeSet<>();
        accusations.forEach(accusation -> accused.add(accusation.accused()));
        return accused;
    }

    /** Of whom it is worth knowing whether they have ended: who is accused or down, or whom SWIM doubts. */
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

    /** Whether another run than {@code node} listens at its address, and that one is not known any more. */
    public boolean isAnotherThere(NodeId node) {
        SortedMap<NodeId, Status> atSameAddress = statuses.subMap(
                new NodeId(node.host(), node.port(), Long.MIN_VALUE),
                new NodeId(node.host(), node.port(), Long.MAX_VALUE));
        return !atSameAddress.containsKey(node) && atSameAddress.containsValue(Status.ALIVE);
    }

    /** Whether SWIM doubts {@code node}, or knows that this run has ended. */
    boolean isSuspectedBySwim(NodeId node) {
        return isolation == Isolation.CONNECTED && statuses.getOrDefault(node, Status.ALIVE) != Status.ALIVE;
    }
}
