package dev.muster.sharding.cluster.routing;

import dev.muster.membership.NodeId;
import dev.muster.sharding.cluster.routing.ControlMessage.ForgetHomes;
import dev.muster.sharding.cluster.routing.ControlMessage.ShardsMoved;
import dev.muster.sharding.pekko.RegionNodes;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.apache.pekko.actor.ActorRef;

/** Sends the messages of one entity type's coordinator to the {@link ShardControlActor}s of the members. */
record RegionMessenger(ShardingNode node, String typeName) implements RegionNodes {
    @Override
    public void forgetHomes(ActorRef region, List<String> shards, ActorRef replyTo) {
        node.memberOf(region)
                .ifPresent(member ->
                        node.controlActorOf(member).tell(new ForgetHomes(typeName, numbers(shards)), replyTo));
    }

    /** A leaving node still locates shards after its region has stopped. */
    @Override
    public void announceMoved(Collection<ActorRef> regions, List<String> shards) {
        Set<NodeId> members =
                new TreeSet<>(node.gracefulLeave().view().leavers().keySet());
        members.retainAll(node.members());
        members.add(node.self());
        regions.forEach(region -> node.memberOf(region).ifPresent(members::add));
        ShardsMoved moved = new ShardsMoved(typeName, numbers(shards));
        members.forEach(member -> node.controlActorOf(member).tell(moved, ActorRef.noSender()));
    }

    private static List<Integer> numbers(List<String> shards) {
        return shards.stream().map(Integer::valueOf).toList();
    }
}
