package dev.muster.sharding.cluster.routing;

import dev.muster.sharding.cluster.routing.ControlMessage.LocateShard;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.jspecify.annotations.Nullable;

/**
 * Maps messages to shards for Pekko Cluster Sharding. From Pekko's point of view each shard has a single entity, the
 * owner actor, whose id is the shard number.
 */
final class ShardMessageExtractor implements ShardRegion.MessageExtractor {
    private final int shards;

    ShardMessageExtractor(int shards) {
        this.shards = shards;
    }

    @Override
    public @Nullable String entityId(Object message) {
        if (message instanceof LocateShard locate && locate.shard() < shards) {
            return Integer.toString(locate.shard());
        } else if (message instanceof ShardOwnerActor.Start start) {
            return Integer.toString(start.shard());
        }
        return null;
    }

    @Override
    public Object entityMessage(Object message) {
        return message;
    }

    @Override
    public @Nullable String shardId(Object message) {
        return message instanceof ShardRegion.StartEntity start ? start.entityId() : entityId(message);
    }
}
