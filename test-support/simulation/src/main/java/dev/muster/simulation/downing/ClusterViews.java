package dev.muster.simulation.downing;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Accusation;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.downing.Picture;
import dev.muster.membership.downing.Voter;
import dev.muster.membership.swim.Isolation;
import dev.muster.membership.swim.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;

/** What a node's downing gets to see of the gossip. */
public final class ClusterViews {
    private ClusterViews() {}

    public static Picture of(Cast cast, Gossip gossip, SortedMap<NodeId, Status> statuses, Isolation isolation) {
        List<Voter> voters = new ArrayList<>();
        SortedSet<Accusation> accusations = new TreeSet<>();
        SortedSet<NodeId> seen = new TreeSet<>();
        for (Phase phase : Phase.values()) {
            Bits.forEach(gossip.in(phase), run -> voters.add(Voter.of(cast.node(run), phase, gossip.age(run))));
        }
        Bits.forEach(gossip.seen(), run -> seen.add(cast.node(run)));
        Bits.forEach(
                gossip.members(),
                accuser -> Bits.forEach(
                        gossip.unreachableFrom(accuser),
                        accused -> accusations.add(new Accusation(cast.node(accuser), cast.node(accused)))));
        return new Picture(new Census(voters), accusations, seen, statuses, isolation);
    }
}
