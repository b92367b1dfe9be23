package dev.muster.crdt.replication;

import dev.muster.crdt.BoundedCounter;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Transfers rights to bounded counters between members (Balegas et al., SRDS 2015, section 5.2). When this node lacks
 * the rights for a take, it asks the member that has the most, and then the others in descending order. The donor gives
 * half of its rights, or more if the take needs more, so that later takes can be served locally.
 *
 * <p>Not thread safe; only the replicator uses it.
 */
final class BoundedCounterRights {
    private final long selfUid;
    private final Keyspace keyspace;
    private final CrdtGarbageCollector garbageCollector;
    private final long retryIntervalNanos;
    private final TreeMap<Long, PendingTake> pendingTakes = new TreeMap<>();

    BoundedCounterRights(
            long selfUid, Keyspace keyspace, CrdtGarbageCollector garbageCollector, long retryIntervalNanos) {
        this.selfUid = selfUid;
        this.keyspace = keyspace;
        this.garbageCollector = garbageCollector;
        this.retryIntervalNanos = retryIntervalNanos;
    }

    private static final class PendingTake {
        private final Key key;
        private final long amount;
        private final long deadlineNanos;
        private final SortedSet<NodeId> askedMembers = new TreeSet<>();
        private long nextRequestNanos;

        PendingTake(long nowNanos, Key key, long amount, Duration timeout) {
            this.key = key;
            this.amount = amount;
            this.deadlineNanos = nowNanos + timeout.toNanos();
            this.nextRequestNanos = nowNanos;
        }
    }

    void addTake(long nowNanos, long requestId, Key key, long amount, Duration timeout) {
        pendingTakes.put(requestId, new PendingTake(nowNanos, key, amount, timeout));
    }

    /**
     * Sends the due requests for rights.
     *
     * @param sendAccount sends this node's writes to the shard ahead of a request, because a donor gives rights only to
     *     an account that it has received
     */
    void tick(
            long nowNanos,
            Collection<Neighbor> neighbors,
            ObjIntConsumer<Neighbor> sendAccount,
            List<AddressedMessage> outgoing) {
        for (PendingTake take : pendingTakes.values()) {
            BoundedCounter counter = readCounter(take.key);
            long missing = take.amount - counter.rights(selfUid);
            if (missing > 0 && nowNanos - take.nextRequestNanos >= 0) {
                if (counter.hasAccount(selfUid)) {
                    take.nextRequestNanos = nowNanos + retryIntervalNanos;
                    selectDonor(take, counter, neighbors).ifPresent(neighbor -> {
                        take.askedMembers.add(neighbor.node);
                        sendAccount.accept(neighbor, take.key.shard());
                        outgoing.add(new AddressedMessage(
                                neighbor.node, new ReplicationMessage.RightsRequest(take.key.name(), missing)));
                    });
                } else {
                    // Open an account first. The write is sent with the next tick, ahead of the request for rights.
                    keyspace.write(
                            take.key.shard(),
                            shard -> BoundedCounter.in(shard, take.key).opened(selfUid));
                }
            }
        }
    }

    /**
     * Returns the neighbor with the most rights among those not asked yet. Starts over once all neighbors with rights
     * have been asked.
     */
    private static Optional<Neighbor> selectDonor(
            PendingTake take, BoundedCounter counter, Collection<Neighbor> neighbors) {
        if (neighbors.stream()
                .allMatch(neighbor -> take.askedMembers.contains(neighbor.node) || !hasRights(counter, neighbor))) {
            take.askedMembers.clear();
        }
        return neighbors.stream()
                .filter(neighbor -> !take.askedMembers.contains(neighbor.node) && hasRights(counter, neighbor))
                .max(Comparator.comparingLong(neighbor -> counter.rights(neighbor.node.uid())));
    }

    private static boolean hasRights(BoundedCounter counter, Neighbor neighbor) {
        return counter.rights(neighbor.node.uid()) > 0;
    }

    /** Transfers rights to the neighbor that requested them, and returns the shard of the counter. */
    int onRightsRequest(NodeId from, ReplicationMessage.RightsRequest request) {
        Key key = new Key(request.name(), Key.Type.BOUNDED_COUNTER);
        keyspace.write(key.shard(), shard -> {
            BoundedCounter counter = BoundedCounter.in(shard, key);
            long rights = counter.rights(selfUid);
            long share = Math.min(rights, Math.max(request.amount(), rights / 2));
            return share < 1 ? Delta.EMPTY : counter.given(selfUid, from.uid(), share);
        });
        return key.shard();
    }

    /** Attempts all pending takes, removes those that have finished, and returns their results. */
    List<TakeResult> drainResults(long nowNanos) {
        List<TakeResult> results = new ArrayList<>();
        pendingTakes.entrySet().removeIf(entry -> {
            PendingTake take = entry.getValue();
            BoundedCounter counter = readCounter(take.key);
            TakeResult.Status status = tryFinish(nowNanos, take, counter);
            if (status != null) {
                results.add(new TakeResult(entry.getKey(), status, counter.rights(selfUid)));
            }
            return status != null;
        });
        return results;
    }

    /** Attempts the take and returns its final status, or null if it is still pending. */
    private TakeResult.@Nullable Status tryFinish(long nowNanos, PendingTake take, BoundedCounter counter) {
        if (counter.rights(selfUid) >= take.amount && trySubtract(take)) {
            return TakeResult.Status.TAKEN;
        }
        // A node that has never been in sync with the other members may not have the full value yet.
        if (garbageCollector.settledReplicas() != null && counter.value() < take.amount) {
            return TakeResult.Status.INSUFFICIENT_VALUE;
        }
        return nowNanos - take.deadlineNanos >= 0 ? TakeResult.Status.RIGHTS_NOT_RECEIVED : null;
    }

    /**
     * Releases this node's rights to all bounded counters, after which it takes nothing more. Returns the shards that
     * it wrote to, which must be replicated.
     */
    SortedSet<Integer> releaseOwnRights() {
        SortedSet<Integer> writtenShards = new TreeSet<>();
        for (int shardNumber = 0; shardNumber < Key.SHARDS; shardNumber++) {
            Shard now = keyspace.shard(shardNumber);
            SortedSet<Key> keys = new TreeSet<>();
            now.forEachOwnedWrite(now.context().by(selfUid), write -> keys.add(write.key()));
            keys.removeIf(key -> key.type() != Key.Type.BOUNDED_COUNTER);
            keys.forEach(key -> keyspace.write(
                    key.shard(), shard -> BoundedCounter.in(shard, key).released(selfUid, List.of(selfUid))));
            if (!keys.isEmpty()) {
                writtenShards.add(shardNumber);
            }
        }
        return writtenShards;
    }

    private BoundedCounter readCounter(Key key) {
        return BoundedCounter.in(keyspace.shard(key.shard()), key);
    }

    private boolean trySubtract(PendingTake take) {
        boolean[] isTaken = {false};
        keyspace.write(take.key.shard(), shard -> {
            Delta delta = BoundedCounter.in(shard, take.key).removed(selfUid, take.amount);
            isTaken[0] = !delta.isEmpty();
            return delta;
        });
        return isTaken[0];
    }
}
