package dev.muster.sharding.placement;

import java.util.List;

/**
 * What one host reports to the coordinator about its shards of one entity type.
 *
 * @param shardsInUse the hosted shards that have entities in memory or have received messages since the last report
 */
public record LoadReport(List<ShardRate> shardsInUse) {
    public LoadReport {
        shardsInUse = List.copyOf(shardsInUse);
    }

    /** The messages per second that a shard has received since the last report, estimated from samples. */
    public record ShardRate(ShardId shard, double perSecond) {}
}
