package dev.muster.sharding;

import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The status of one shard of an entity type from the perspective of one node, as reported by {@link Sharding#shards}.
 *
 * @param number the shard's number
 * @param owner the node to which this node routes the shard's messages; null if the owner is unknown, because nothing
 *     has been sent to the shard yet or it is moving
 * @param epoch the number of the current ownership epoch if this node hosts the shard, and otherwise 0
 * @param entities how many of the shard's entities are in memory on this node
 * @param perSecond the messages per second that its entities receive on this node, estimated from samples of the last
 *     few minutes
 * @param held how many messages this node is buffering until the owner is known
 * @param handingOff how long this node has been handing the shard off to another node, or null if no hand-off is in
 *     progress
 * @param awaited the nodes that the hand-off is waiting for because their messages to the shard may still be in flight,
 *     in sorted order
 */
public record ShardView(
        int number,
        @Nullable NodeId owner,
        long epoch,
        int entities,
        double perSecond,
        int held,
        @Nullable Duration handingOff,
        List<NodeId> awaited) {
    /** Creates a view with an immutable copy of {@code awaited}. */
    public ShardView {
        awaited = List.copyOf(awaited);
    }
}
