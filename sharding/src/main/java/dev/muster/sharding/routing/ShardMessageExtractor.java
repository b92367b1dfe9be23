package dev.muster.sharding.routing;

import dev.muster.sharding.placement.ShardId;
import dev.muster.sharding.routing.ControlMessage.LocateShard;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.jspecify.annotations.Nullable;

/** Tells Pekko which shard a message is for. Pekko knows one entity of each: its owner actor, which has the shard's number as its id. */
final class ShardMessageExtractor implements ShardRegion.MessageExtractor {
    private final int shards;

    /** For a fixed number of shards. */
    ShardMessageExtractor(int shards) {
        this.shards = shards;
    }

    /** The shard of an entity. */
    ShardId shardOf(String entityId) {
        return ShardId.of(entityId, shards);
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
