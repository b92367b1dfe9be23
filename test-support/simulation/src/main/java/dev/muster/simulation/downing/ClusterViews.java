package dev.muster.simulation.downing;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Accusation;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.downing.Picture;
import dev.muster.membership.downing.Standing;
import dev.muster.membership.downing.Voter;
import dev.muster.membership.swim.Isolation;
import dev.muster.membership.swim.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;

/** Converts the gossip model into the cluster view that the downing state machine takes as input. */
public final class ClusterViews {
    private ClusterViews() {}

    public static Picture fromGossip(
            NodeTable nodeTable, GossipModel gossip, SortedMap<NodeId, Status> statuses, Isolation isolation) {
        return fromGossip(nodeTable, gossip, 0, statuses, isolation);
    }

    /** Returns the view in which the nodes in the bit mask {@code starting} have {@link Standing#STARTING_ROLE}. */
    static Picture fromGossip(
            NodeTable nodeTable,
            GossipModel gossip,
            long starting,
            SortedMap<NodeId, Status> statuses,
            Isolation isolation) {
        List<Voter> voters = new ArrayList<>();
        SortedSet<Accusation> accusations = new TreeSet<>();
        SortedSet<NodeId> seen = new TreeSet<>();
        for (Phase phase : Phase.values()) {
            BitMasks.forEach(gossip.memberMaskIn(phase), nodeIndex -> {
                Voter voter = Voter.of(nodeTable.nodeId(nodeIndex), phase, gossip.upNumber(nodeIndex));
                voters.add(BitMasks.contains(starting, nodeIndex) ? Standing.STARTING.applyTo(voter) : voter);
            });
        }
        BitMasks.forEach(gossip.seenByMask(), nodeIndex -> seen.add(nodeTable.nodeId(nodeIndex)));
        BitMasks.forEach(
                gossip.members(),
                accuser -> BitMasks.forEach(
                        gossip.unreachableFrom(accuser),
                        accused ->
                                accusations.add(new Accusation(nodeTable.nodeId(accuser), nodeTable.nodeId(accused)))));
        return new Picture(new Census(voters), accusations, seen, statuses, isolation);
    }
}
