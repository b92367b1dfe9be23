package dev.muster.sharding.cluster.routing;

import dev.muster.entities.foundation.memory.EntityMemory;
import dev.muster.entities.foundation.request.AskRegistry;
import dev.muster.entities.lifecycle.HandOffDeadlines;
import dev.muster.sharding.cluster.handoff.LeaveView;
import dev.muster.sharding.cluster.transport.StreamTransport;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;

/** Gives the ledger simulation the entry points that Pekko's sharding and shutdown call on a real node. */
public final class RoutingAccess {
    public static final Object STOP_SHARD = ShardOwnerActor.Signal.STOP;
    public static final String CONTROL_ACTOR = ShardControlActor.NAME;

    private RoutingAccess() {}

    public static ShardingNode startNode(
            ExtendedActorSystem system, ClusterAccess cluster, StreamTransport transport, AskRegistry asks) {
        EntityMemory memory = new EntityMemory(Runtime.getRuntime().maxMemory());
        return new ShardingNode(system, cluster, transport, asks, memory, HandOffDeadlines.DEFAULT);
    }

    public static Props ownerProps(EntityRegion region) {
        return ShardOwnerActor.props(region);
    }

    public static void attachRegion(EntityRegion region, ActorRef actor) {
        region.attachPekkoRegion(actor);
    }

    public static Object startMessage(int shard) {
        return new ShardOwnerActor.Start(shard);
    }

    public static int shardOf(Object message) {
        return Integer.parseInt(new ShardMessageExtractor(Integer.MAX_VALUE).shardId(message));
    }

    public static int shardOf(EntityRegion region, String entityId) {
        return region.router(entityId).shard().number();
    }

    public static void announceLeave(ShardingNode node) {
        CompletionStage<?> unused = node.gracefulLeave().announce();
    }

    public static CompletionStage<?> beginLeave(ShardingNode node) {
        return node.gracefulLeave().begin();
    }

    public static LeaveView leaveOf(ShardingNode node) {
        return node.gracefulLeave().view();
    }
}
