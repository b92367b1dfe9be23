package dev.muster.crdt.replication;

import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Dot;
import dev.muster.crdt.causal.Fingerprint;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.membership.NodeId;
import dev.muster.membership.retry.Backoff;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The anti-entropy protocol, which finds and repairs differences between this node and a neighbor that delta
 * propagation missed. {@link ReplicationMessage} describes the exchange.
 *
 * <p>A mismatch must appear in two consecutive summaries before it is investigated, because a single one is usually a
 * write in flight. Each shard is fetched from one neighbor at a time, so a new node receives the data once rather than
 * once per member.
 *
 * <p>Only peers compare their data. Other members exchange summaries only until they are in sync about departed
 * replicas.
 *
 * <p>Not thread safe; only the replicator uses it.
 */
final class CrdtAntiEntropy {
    private static final int MAX_CONTEXT_RUNS = 8192;
    private static final int MAX_DOTS_PER_BRANCH = 32;
    private static final int SALT_RANGE = 1 << 14;
    private static final int MAX_INTERVAL_DOUBLINGS = 2;

    /**
     * The summary interval doubles after this many rounds without a difference, and doubles again after twice as many.
     */
    private static final int QUIET_ROUNDS_PER_DOUBLING = 4;

    private final Keyspace keyspace;
    private final CrdtGarbageCollector garbageCollector;
    private final RandomGenerator random;
    private final long summaryIntervalNanos;
    private final Backoff summaryBackoff;
    private final long fetchTimeoutNanos;

    /**
     * For each shard, the neighbor from which it was last fetched. No other neighbor is asked until the shard's
     * deadline below has passed.
     */
    private final @Nullable NodeId[] fetchSources = new NodeId[Key.SHARDS];

    private final long[] fetchDeadlinesNanos = new long[Key.SHARDS];

    CrdtAntiEntropy(
            Keyspace keyspace, CrdtGarbageCollector garbageCollector, CrdtSettings settings, RandomGenerator random) {
        this.keyspace = keyspace;
        this.garbageCollector = garbageCollector;
        this.random = random;
        this.summaryIntervalNanos = settings.digestInterval().toNanos();
        this.summaryBackoff = Backoff.doubling(summaryIntervalNanos, MAX_INTERVAL_DOUBLINGS);
        this.fetchTimeoutNanos = 2 * settings.retransmitAfter().toNanos();
    }

    void tick(long nowNanos, Neighbor neighbor, List<AddressedMessage> outgoing) {
        if (nowNanos - neighbor.nextSummaryNanos >= 0) {
            long departedHash = garbageCollector.departedHash();
            boolean isInSync = neighbor.isInSync(departedHash);
            if (!isInSync) {
                neighbor.quietRounds = 0;
            }
            scheduleNextSummary(nowNanos, neighbor);
            if (neighbor.isPeer) {
                long salt = random.nextInt(SALT_RANGE);
                outgoing.add(new AddressedMessage(
                        neighbor.node,
                        new ReplicationMessage.Summary(salt, hashAllShards(salt), departedHash, isInSync)));
            } else if (!isInSync || neighbor.awaitsSummary) {
                neighbor.awaitsSummary = false;
                outgoing.add(new AddressedMessage(
                        neighbor.node, new ReplicationMessage.Summary(0, 0, departedHash, isInSync)));
            }
        }
    }

    void receive(long nowNanos, Neighbor from, ReplicationMessage message, List<AddressedMessage> outgoing) {
        if (message instanceof ReplicationMessage.Summary summary) {
            onSummary(nowNanos, from, summary, outgoing);
        } else if (message instanceof ReplicationMessage.ShardHashes shardHashes) {
            onShardHashes(nowNanos, from, shardHashes, outgoing);
        } else if (message instanceof ReplicationMessage.FetchMissing fetchMissing) {
            onFetchMissing(nowNanos, from, fetchMissing, outgoing);
        } else if (message instanceof ReplicationMessage.BranchDigests branchDigests) {
            onBranchDigests(from, branchDigests, outgoing);
        } else if (message instanceof ReplicationMessage.ExpandBranches expandBranches) {
            sendBranchDigests(from, expandBranches.shard(), expandBranches.branches(), outgoing);
        } else if (message instanceof ReplicationMessage.CheckDots checkDots) {
            onCheckDots(from, checkDots, outgoing);
        } else {
            throw new AssertionError("Unhandled message " + message);
        }
    }

    /**
     * Extends the fetch deadline while the source keeps sending data, so that no other neighbor is asked for the same
     * shard.
     */
    void onDeltaReceived(long nowNanos, Neighbor from, int shard) {
        if (from.node.equals(fetchSources[shard])) {
            fetchDeadlinesNanos[shard] = nowNanos + fetchTimeoutNanos;
        }
    }

    private void scheduleNextSummary(long nowNanos, Neighbor neighbor) {
        long interval = summaryBackoff.delayNanos(1 + neighbor.quietRounds++ / QUIET_ROUNDS_PER_DOUBLING);
        neighbor.nextSummaryNanos = nowNanos + interval + random.nextLong(summaryIntervalNanos / 4 + 1);
    }

    private long hashAllShards(long salt) {
        long sum = 0;
        for (int shardNumber = 0; shardNumber < Key.SHARDS; shardNumber++) {
            sum += Fingerprint.of(shardNumber, keyspace.shard(shardNumber).hash(salt));
        }
        return sum;
    }

    private void onSummary(
            long nowNanos, Neighbor from, ReplicationMessage.Summary summary, List<AddressedMessage> outgoing) {
        from.onDepartedHashReported(summary.departedHash());
        if (!from.isPeer) {
            if (!summary.isInSync() && summary.departedHash() == garbageCollector.departedHash()) {
                from.awaitsSummary = true;
                from.nextSummaryNanos = nowNanos;
            }
        } else if (hashAllShards(summary.salt()) == summary.hash()) {
            for (int shardNumber = 0; shardNumber < Key.SHARDS; shardNumber++) {
                from.onContextReported(shardNumber, keyspace.shard(shardNumber).context());
            }
            from.mayDiffer = false;
            from.mismatchRounds = 0;
            if (summary.isInSync() || summary.departedHash() != garbageCollector.departedHash()) {
                scheduleNextSummary(nowNanos, from);
            } else {
                // The neighbor is waiting for our summary, which was lost or has not been sent yet.
                from.nextSummaryNanos = nowNanos;
            }
        } else if (!from.mayDiffer) {
            from.markMayDiffer();
            from.nextSummaryNanos = nowNanos + fetchTimeoutNanos / 4;
        } else if (nowNanos - from.nextShardHashesNanos >= 0) {
            from.nextShardHashesNanos = nowNanos + summaryBackoff.delayNanos(++from.mismatchRounds) / 2;
            outgoing.add(new AddressedMessage(from.node, buildShardHashes(summary.salt())));
        }
    }

    private ReplicationMessage.ShardHashes buildShardHashes(long salt) {
        List<Long> hashes = new ArrayList<>(Key.SHARDS);
        for (int shardNumber = 0; shardNumber < Key.SHARDS; shardNumber++) {
            hashes.add(keyspace.shard(shardNumber).hash(salt));
        }
        return new ReplicationMessage.ShardHashes(salt, hashes);
    }

    private void onShardHashes(
            long nowNanos, Neighbor from, ReplicationMessage.ShardHashes theirs, List<AddressedMessage> outgoing) {
        from.markMayDiffer();
        for (int shardNumber = 0; shardNumber < Key.SHARDS; shardNumber++) {
            boolean differs = keyspace.shard(shardNumber).hash(theirs.salt())
                    != theirs.hashes().get(shardNumber);
            if (!differs) {
                from.onContextReported(shardNumber, keyspace.shard(shardNumber).context());
            } else if (!isFetching(nowNanos, shardNumber) || from.node.equals(fetchSources[shardNumber])) {
                fetchMissing(nowNanos, from, shardNumber, theirs.salt(), outgoing);
            }
        }
    }

    private boolean isFetching(long nowNanos, int shard) {
        return fetchSources[shard] != null && nowNanos - fetchDeadlinesNanos[shard] < 0;
    }

    /** Returns this node's causal context for the shard, truncated if it has too many runs to fit in a message. */
    CausalContext truncatedContext(int shardNumber) {
        return keyspace.shard(shardNumber).context().head(MAX_CONTEXT_RUNS);
    }

    /** Asks the neighbor to send the writes to the shard that this node lacks. */
    void fetchMissing(long nowNanos, Neighbor neighbor, int shardNumber, long salt, List<AddressedMessage> outgoing) {
        fetchSources[shardNumber] = neighbor.node;
        fetchDeadlinesNanos[shardNumber] = nowNanos + fetchTimeoutNanos;
        long hash = keyspace.shard(shardNumber).hash(salt);
        outgoing.add(new AddressedMessage(
                neighbor.node,
                new ReplicationMessage.FetchMissing(shardNumber, salt, hash, truncatedContext(shardNumber))));
    }

    private void onFetchMissing(
            long nowNanos, Neighbor from, ReplicationMessage.FetchMissing theirs, List<AddressedMessage> outgoing) {
        Shard shard = keyspace.shard(theirs.shard());
        from.onContextReported(theirs.shard(), theirs.context());
        from.addPending(theirs.shard(), shard.context().subtract(from.inFlightDots(theirs.shard())));
        if (!theirs.context().leq(shard.context())) {
            if (!isFetching(nowNanos, theirs.shard())) {
                fetchMissing(nowNanos, from, theirs.shard(), theirs.salt(), outgoing);
            }
        } else if (shard.context().equals(theirs.context()) && shard.hash(theirs.salt()) != theirs.hash()) {
            // Compare digests only if the contexts are equal. Otherwise the node that is behind could drop a replaced
            // write before it receives the replacement.
            sendBranchDigests(from, theirs.shard(), List.of(DigestBranch.ROOT), outgoing);
        }
    }

    private void sendBranchDigests(
            Neighbor to, int shardNumber, List<DigestBranch> branches, List<AddressedMessage> outgoing) {
        List<List<Long>> sums = DigestBranch.childDigests(keyspace.shard(shardNumber), branches);
        for (int index = 0; index < branches.size(); index++) {
            outgoing.add(new AddressedMessage(
                    to.node, new ReplicationMessage.BranchDigests(shardNumber, branches.get(index), sums.get(index))));
        }
    }

    private void onBranchDigests(
            Neighbor from, ReplicationMessage.BranchDigests theirs, List<AddressedMessage> outgoing) {
        Shard shard = keyspace.shard(theirs.shard());
        List<DigestBranch> differing = findDifferingChildren(shard, theirs);
        List<List<Dot>> dotsByBranch = DigestBranch.liveDots(shard, differing, MAX_DOTS_PER_BRANCH + 1);
        List<DigestBranch> branchesToExpand = new ArrayList<>();
        CausalContext.Builder dotsToCheck = new CausalContext.Builder();
        for (int index = 0; index < differing.size(); index++) {
            if (dotsByBranch.get(index).size() > MAX_DOTS_PER_BRANCH
                    && !differing.get(index).isDeepest()) {
                branchesToExpand.add(differing.get(index));
            } else {
                dotsByBranch.get(index).forEach(dotsToCheck::add);
            }
        }
        if (!branchesToExpand.isEmpty()) {
            outgoing.add(new AddressedMessage(
                    from.node, new ReplicationMessage.ExpandBranches(theirs.shard(), branchesToExpand)));
        }
        CausalContext dots = dotsToCheck.build();
        if (!dots.isEmpty()) {
            outgoing.add(new AddressedMessage(from.node, new ReplicationMessage.CheckDots(theirs.shard(), dots)));
        }
    }

    private static List<DigestBranch> findDifferingChildren(Shard shard, ReplicationMessage.BranchDigests theirs) {
        List<Long> sums =
                DigestBranch.childDigests(shard, List.of(theirs.branch())).get(0);
        List<DigestBranch> differing = new ArrayList<>();
        for (int digit = 0; digit < DigestBranch.CHILDREN; digit++) {
            if (!sums.get(digit).equals(theirs.sums().get(digit))) {
                differing.add(theirs.branch().child(digit));
            }
        }
        return differing;
    }

    private void onCheckDots(Neighbor from, ReplicationMessage.CheckDots theirs, List<AddressedMessage> outgoing) {
        Shard shard = keyspace.shard(theirs.shard());
        CausalContext.Builder live = new CausalContext.Builder();
        shard.forEachWrite(theirs.dots(), write -> {
            live.add(write.dot());
            return true;
        });
        CausalContext dead = theirs.dots().intersect(shard.context()).subtract(live.build());
        if (!dead.isEmpty()) {
            Delta delta = new Delta(List.of(), List.of(), dead);
            outgoing.add(new AddressedMessage(
                    from.node,
                    new ReplicationMessage.Deltas(
                            0, List.of(new ReplicationMessage.ShardDelta(theirs.shard(), delta)))));
        }
    }
}
