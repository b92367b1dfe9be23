package dev.muster.sharding.cluster.placement;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What one host reports to the coordinator about its shards of one entity type.
 *
 * @param shardsInUse the hosted shards that have entities in memory or have received messages since the last report
 * @param busiestEntity the entity in those shards that receives the most messages, or null if none is known
 */
public record LoadReport(
        List<ShardRate> shardsInUse, @Nullable BusiestEntity busiestEntity) {
    public LoadReport {
        shardsInUse = List.copyOf(shardsInUse);
    }

    /** Adds up the reports of one host on several types, as if equal shard numbers and equal ids were one. */
    static LoadReport sumOf(Collection<LoadReport> reports) {
        Map<ShardId, Double> rates = new TreeMap<>();
        reports.forEach(
                report -> report.shardsInUse.forEach(rate -> rates.merge(rate.shard(), rate.perSecond(), Double::sum)));
        BusiestEntity busiest = null;
        double busiestRate = 0;
        Map<String, Double> ratesById = new TreeMap<>();
        for (LoadReport report : reports) {
            BusiestEntity entity = report.busiestEntity;
            for (ShardRate shard : report.shardsInUse) {
                if (entity != null && shard.shard().equals(entity.shard())) {
                    double rate = ratesById.merge(
                            entity.id(), shard.perSecond() * entity.percentOfShard() / 100, Double::sum);
                    if (rate > busiestRate) {
                        busiestRate = rate;
                        double percent = 100 * rate / rates.getOrDefault(entity.shard(), rate);
                        busiest = new BusiestEntity(entity.id(), entity.shard(), (int) percent);
                    }
                }
            }
        }
        return new LoadReport(
                rates.entrySet().stream()
                        .map(rate -> new ShardRate(rate.getKey(), rate.getValue()))
                        .toList(),
                busiest);
    }

    /** The messages per second that a shard has received since the last report, estimated from samples. */
    public record ShardRate(ShardId shard, double perSecond) {}

    /**
     * A host's busiest entity of a type.
     *
     * @param id the entity's id, cut to {@link #MAX_ID_LENGTH} code points because it is only logged
     * @param percentOfShard a lower estimate of its part of the shard's messages, from 0 to 100
     */
    public record BusiestEntity(String id, ShardId shard, int percentOfShard) {
        public static final int MAX_ID_LENGTH = 200;

        public BusiestEntity {
            if (id.codePointCount(0, id.length()) > MAX_ID_LENGTH) {
                id = id.substring(0, id.offsetByCodePoints(0, MAX_ID_LENGTH));
            }
        }
    }
}
