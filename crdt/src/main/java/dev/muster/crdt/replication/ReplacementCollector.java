package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.Keyspace;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Discards the replacement records that all {@linkplain DeltaRouter links} have received.
 *
 * <p>If too many records of removals remain, it discards those too, and a link that lacks them gets a
 * {@linkplain ShardTransfer sweep} instead. The record of a live write always stays until the links have it, because it
 * shows that the write must arrive before a sweep. There is at most one such record for each live write.
 *
 * <p>A write inherits the record of the write that it replaces, so the record of a busy key is never old enough to be
 * discarded, and grows. Once all members have such a record, its dots are removed from its successors instead.
 *
 * <p>Not thread safe; only the replicator uses it.
 */
final class ReplacementCollector {
    /**
     * The minimum number of digest intervals for which a replacement is kept for members that are not links, since they
     * send no acknowledgments.
     */
    private static final int RETENTION_INTERVALS = 10;

    /** A record with fewer runs is not worth shortening. */
    private static final int MIN_RUNS_TO_SHORTEN = 8;

    /**
     * The long records of this node's writes in one version of a shard.
     *
     * @param dots their dots, and those that they replaced
     */
    private record LongRecords(Shard version, CausalContext dots) {}

    private final long replica;
    private final TreeMap<Integer, LongRecords> longRecords = new TreeMap<>();
    private final Keyspace keyspace;
    private final long retentionNanos;
    private final int maxRemovalRecords;
    /** For each shard, how many records of live writes remained when its removals were last discarded. */
    private final int[] liveRecordCounts = new int[Key.SHARDS];

    /**
     * The shards' contexts at the start of the current retention period. The next field holds those of the previous
     * period.
     */
    private List<CausalContext> recentContexts = Collections.nCopies(Key.SHARDS, CausalContext.EMPTY);

    private List<CausalContext> expiredContexts = recentContexts;
    private long recentSinceNanos;
    private boolean hasRun;

    ReplacementCollector(long replica, Keyspace keyspace, ReplicationLimits limits, long digestIntervalNanos) {
        this.replica = replica;
        this.keyspace = keyspace;
        this.retentionNanos = RETENTION_INTERVALS * digestIntervalNanos;
        this.maxRemovalRecords = limits.removalRecords();
    }

    /** Returns those of the dots that this node has had for at least a retention period. */
    CausalContext retainedLongEnough(int shard, CausalContext dots) {
        return dots.intersect(expiredContexts.get(shard));
    }

    void collect(long nowNanos, Collection<Neighbor> neighbors) {
        recentSinceNanos = hasRun ? recentSinceNanos : nowNanos;
        hasRun = true;
        if (nowNanos - recentSinceNanos >= retentionNanos) {
            recentSinceNanos = nowNanos;
            expiredContexts = recentContexts;
            recentContexts = IntStream.range(0, Key.SHARDS)
                    .mapToObj(shard -> keyspace.shard(shard).context())
                    .toList();
        }
        List<Neighbor> links =
                neighbors.stream().filter(neighbor -> neighbor.isLink).toList();
        boolean areAllLinks = links.size() == neighbors.size();
        // Other members must be asked what they have, which pays only once in many writes.
        int minRuns = areAllLinks ? MIN_RUNS_TO_SHORTEN : MIN_RUNS_TO_SHORTEN * neighbors.size();
        List<Neighbor> responsive =
                links.stream().filter(link -> !link.queue.isStalled()).toList();
        int kept = 0;
        for (int shard = 0; shard < Key.SHARDS; shard++) {
            if (keyspace.shard(shard).replacementCount() > 0) {
                CausalContext seen = seenByAll(shard, links);
                keyspace.dropReplacements(shard, areAllLinks ? seen : retainedLongEnough(shard, seen));
                // Records are given up first for members that are not links, then for stalled links, and then for all.
                if (kept + countRemovalRecords(shard) > maxRemovalRecords) {
                    keyspace.dropReplacements(shard, seen);
                }
                for (List<Neighbor> served : List.of(responsive, List.<Neighbor>of())) {
                    if (kept + countRemovalRecords(shard) > maxRemovalRecords) {
                        dropRemovals(shard, seenByAll(shard, served));
                    }
                }
            }
            kept += countRemovalRecords(shard);
            if (keyspace.shard(shard).replacementCount() > 0) {
                longRecords.computeIfAbsent(shard, number -> findLongRecords(number, minRuns));
            }
        }
        longRecords.forEach((shard, records) -> neighbors.stream()
                .filter(neighbor -> !neighbor.isLink && !records.dots.leq(neighbor.queue.heldDots(shard)))
                .forEach(neighbor -> neighbor.reports.shardsToQuery.set(shard)));
    }

    private @Nullable LongRecords findLongRecords(int shardNumber, int minRuns) {
        Shard version = keyspace.shard(shardNumber);
        CausalContext.Builder found = new CausalContext.Builder();
        version.forEachReplacement(version.context().by(replica), record -> {
            if (record.replaced().runCount() >= minRuns && version.findWrite(record.dot()) != null) {
                found.add(record.dot()).add(record.replaced());
            }
            return true;
        });
        CausalContext dots = found.build();
        return dots.isEmpty() ? null : new LongRecords(version, dots);
    }

    /** Shortens the successors of the long records that all members have received since the last collection. */
    void shortenOwnRecords(Collection<Neighbor> neighbors) {
        longRecords.entrySet().removeIf(entry -> {
            int shard = entry.getKey();
            LongRecords records = entry.getValue();
            if (neighbors.stream().allMatch(neighbor -> records.dots.leq(neighbor.queue.heldDots(shard)))) {
                keyspace.dropInheritedDots(shard, records.version, records.dots.by(replica));
                return true;
            }
            return neighbors.stream().anyMatch(neighbor -> neighbor.queue.isStalled());
        });
    }

    private CausalContext seenByAll(int shard, List<Neighbor> links) {
        CausalContext seen = keyspace.shard(shard).context();
        for (Neighbor link : links) {
            seen = seen.intersect(link.queue.seenDots(shard));
        }
        return seen;
    }

    /** Returns an estimate, so that the records of live writes are not scanned again and again. */
    private int countRemovalRecords(int shard) {
        int count = keyspace.shard(shard).replacementCount();
        liveRecordCounts[shard] = Math.min(liveRecordCounts[shard], count);
        return count - liveRecordCounts[shard];
    }

    private void dropRemovals(int shardNumber, CausalContext dots) {
        Shard shard = keyspace.shard(shardNumber);
        CausalContext.Builder live = new CausalContext.Builder();
        liveRecordCounts[shardNumber] = 0;
        shard.forEachReplacement(shard.context(), record -> {
            if (shard.findWrite(record.dot()) != null) {
                live.add(record.dot());
                liveRecordCounts[shardNumber]++;
            }
            return true;
        });
        keyspace.dropReplacements(shardNumber, dots.subtract(live.build()));
    }
}
