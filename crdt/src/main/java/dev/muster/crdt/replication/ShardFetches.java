package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Dot;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.crdt.replication.ContextReports.Report;
import dev.muster.membership.NodeId;
import dev.muster.membership.retry.Backoff;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Fetches the writes that neighbors have reported and this node lacks. Each shard is fetched from one neighbor at a
 * time, so a new node receives the data once rather than once per member.
 *
 * <p>The target of a fetch is the source's {@linkplain ContextReports awaited report}, and the fetch ends when that has
 * arrived. Only the delivery of reported dots counts as progress, so later writes extend nothing. Without progress, the
 * source is asked once more, and then told to stop in favor of the next neighbor that has something to give. The
 * timeout doubles each time, because one message can take long on a slow link.
 *
 * <p>Not thread safe; only the replicator uses it.
 */
final class ShardFetches {
    private static final int MAX_TIMEOUT_DOUBLINGS = 4;

    /** A write crosses a tree of 73 members in less than three gaps, and one of 585 in four. */
    private static final int TREE_GAPS = 5;

    private record Fetch(Neighbor source, Report target, long askedNanos, int attempt, boolean isRepeated) {}

    private final Keyspace keyspace;
    private final SortedMap<NodeId, Neighbor> neighbors;
    private final int maxRuns;
    private final long retransmitNanos;

    private final Backoff timeouts;
    private final TreeMap<Integer, Fetch> fetches = new TreeMap<>();

    /** Creates an instance that shares the replicator's live map of neighbors. */
    ShardFetches(
            Keyspace keyspace, SortedMap<NodeId, Neighbor> neighbors, ReplicationLimits limits, long retransmitNanos) {
        this.keyspace = keyspace;
        this.neighbors = neighbors;
        this.maxRuns = limits.contextRuns();
        this.retransmitNanos = retransmitNanos;
        this.timeouts = Backoff.doubling(2 * retransmitNanos, MAX_TIMEOUT_DOUBLINGS);
    }

    /**
     * Fetches the reported writes that have had time to arrive by themselves.
     *
     * @param waitsForTree whether that includes their way along the {@link RelayTree}
     */
    void tick(long nowNanos, boolean waitsForTree, List<AddressedMessage> outgoing) {
        long graceNanos = waitsForTree ? TREE_GAPS * retransmitNanos : retransmitNanos / 2;
        fetches.entrySet().removeIf(entry -> {
            Fetch fetch = entry.getValue();
            return !neighbors.containsKey(fetch.source.node)
                    || !fetch.target.equals(fetch.source.reports.awaited(entry.getKey()));
        });
        SortedMap<Integer, List<Neighbor>> sourcesByShard = new TreeMap<>();
        for (Neighbor neighbor : neighbors.values()) {
            for (int shard : neighbor.reports.awaitedShards()) {
                if (nowNanos - targetOf(neighbor, shard).receivedNanos() >= graceNanos) {
                    sourcesByShard
                            .computeIfAbsent(shard, first -> new ArrayList<>())
                            .add(neighbor);
                }
            }
        }
        sourcesByShard.forEach((shard, sources) -> startOrRetry(nowNanos, shard, sources, outgoing));
    }

    private static Report targetOf(Neighbor source, int shard) {
        return Objects.requireNonNull(source.reports.awaited(shard));
    }

    private void startOrRetry(long nowNanos, int shard, List<Neighbor> sources, List<AddressedMessage> outgoing) {
        Fetch fetch = fetches.get(shard);
        if (fetch != null && idleNanos(nowNanos, fetch) < timeouts.delayNanos(fetch.attempt)) {
            return;
        }
        List<Neighbor> reachable =
                sources.stream().filter(source -> !source.isUnreachable).toList();
        List<Neighbor> candidates = reachable.isEmpty() ? sources : reachable;
        int index = fetch == null ? -1 : candidates.indexOf(fetch.source);
        boolean isRepeated = fetch != null
                && index >= 0
                && (!fetch.isRepeated || fetch.source.lastDeliveryNanos - fetch.askedNanos > 0);
        // A neighbor that is already delivering would send the same data as any other one that was asked.
        Neighbor source = index < 0
                ? candidates.stream()
                        .min(Comparator.comparingLong(candidate -> nowNanos - candidate.lastDeliveryNanos))
                        .orElseThrow()
                : candidates.get((isRepeated ? index : index + 1) % candidates.size());
        if (fetch != null && !fetch.source.equals(source)) {
            outgoing.add(new AddressedMessage(fetch.source.node, new ReplicationMessage.CancelFetch(shard)));
        }
        int attempt = fetch == null ? 1 : fetch.attempt + 1;
        fetches.put(shard, new Fetch(source, targetOf(source, shard), nowNanos, attempt, isRepeated));
        ask(source, shard, outgoing);
    }

    /** The shards of one source share its connection and take turns, so they share their progress too. */
    private static long idleNanos(long nowNanos, Fetch fetch) {
        return Math.min(nowNanos - fetch.askedNanos, nowNanos - fetch.source.lastDeliveryNanos);
    }

    /** Notes progress if the delta, which has not been merged yet, is part of what the neighbor has reported. */
    void onDelta(long nowNanos, Neighbor from, int shard, Delta delta) {
        Report target = from.reports.awaited(shard);
        if (target == null) {
            return;
        }
        CausalContext local = keyspace.shard(shard).context();
        Stream<Dot> ownDots = Stream.concat(
                delta.writes().stream().map(write -> write.dot()),
                delta.replacements().stream().map(record -> record.dot()));
        // Only a transfer has dead dots. The dots that a delta replaces prove nothing, because any removal has them.
        if (!delta.dead().isEmpty()
                || ownDots.anyMatch(dot -> target.context().contains(dot) && !local.contains(dot))) {
            from.lastDeliveryNanos = nowNanos;
        }
    }

    boolean isFetching(int shard) {
        return fetches.containsKey(shard);
    }

    /** Asks the neighbor for the writes that this node lacks, unless another source is delivering the shard. */
    void askUnlessDelivering(long nowNanos, Neighbor neighbor, int shard, List<AddressedMessage> outgoing) {
        Fetch fetch = fetches.get(shard);
        if (fetch == null || nowNanos - fetch.source.lastDeliveryNanos >= timeouts.delayNanos(fetch.attempt)) {
            ask(neighbor, shard, outgoing);
        }
    }

    /** Sends the whole context, in several messages if necessary, so that the source repeats nothing. */
    private void ask(Neighbor source, int shardNumber, List<AddressedMessage> outgoing) {
        Shard shard = keyspace.shard(shardNumber);
        CausalContext head = shard.context().head(maxRuns);
        outgoing.add(new AddressedMessage(
                source.node, new ReplicationMessage.FetchMissing(shardNumber, 0, shard.hash(0), head)));
        long queryId = ContextQueries.queryId(ContextReports.NO_ROUND, shardNumber);
        for (CausalContext slice : shard.context().subtract(head).slices(maxRuns)) {
            outgoing.add(new AddressedMessage(source.node, new ReplicationMessage.ContextReply(queryId, slice, false)));
        }
    }

    void onFetchMissing(long nowNanos, Neighbor from, ReplicationMessage.FetchMissing theirs) {
        Shard shard = keyspace.shard(theirs.shard());
        from.onContextReported(nowNanos, theirs.shard(), ContextReports.NO_ROUND, theirs.context());
        from.queue.addFetched(theirs.shard(), shard.context());
        if (shard.context().equals(theirs.context())
                && shard.hash(theirs.salt()) != theirs.hash()
                && !from.queue.isTransferring(theirs.shard())) {
            from.queue.addSweep(theirs.shard());
        }
    }
}
