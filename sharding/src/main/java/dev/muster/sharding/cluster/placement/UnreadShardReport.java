package dev.muster.sharding.cluster.placement;

import dev.muster.entityapi.protocol.Envelope;
import org.apache.pekko.actor.DeadLetterSuppression;

/**
 * A host's report that an entity in one of its shards has data that its release cannot read whole.
 *
 * @param release the host's protocol hash
 */
public record UnreadShardReport(String typeName, ShardId shard, String release)
        implements Envelope, DeadLetterSuppression {}
