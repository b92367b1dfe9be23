package dev.muster.crdt.replication;

import dev.muster.crdt.BoundedCounter;
import dev.muster.crdt.PNCounter;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.crdt.keyspace.SettledReplicas;
import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Garbage collects the owned writes of departed replicas, and the reset and takeover metadata that this node keeps in
 * counters for in-flight writes.
 *
 * <p>Once all members are {@linkplain MemberAgreement in sync}, the first one in node order <em>retires</em> the
 * departed replicas by taking over their remaining writes. Rights to bounded counters are taken over only from released
 * replicas; see {@link BoundedCounter#retired}.
 *
 * <p>Writes that other members made before they saw the current membership can still be in flight, such as a reset of a
 * counter that is being taken over, or a takeover by the member that was the first until then. Each member must
 * therefore report its causal context, and all of that context must have arrived here first.
 *
 * <p>Not thread safe; only the replicator uses it.
 */
final class CrdtGarbageCollector {
    /** More departed replicas than this do not wait for their takeover, which bounds the size of a counter. */
    private static final int MAX_WAITING_REPLICAS = 32;

    private final NodeId self;
    private final Keyspace keyspace;
    private final MemberAgreement agreement;
    private final DurableKeyWriter durableWriter;
    private final long intervalNanos;
    private final long takeoverDelayNanos;

    /** When the counters of each departed replica may be taken over. Until then, a hand-over can still reset them. */
    private final Map<Long, Long> takeoverAtNanos = new HashMap<>();

    /** For each bounded counter, the account of this node that all members must have before it takes over rights. */
    private final Map<Key, CausalContext> claims = new HashMap<>();

    /** The counters in which this node has written reset or takeover metadata. */
    private final SortedSet<Key> unsettledCounters = new TreeSet<>();

    /** An earlier state of each such counter, which the members can confirm however often it has been reset since. */
    private final Map<Key, DotStore> compactionTargets = new HashMap<>();

    private boolean isClaimPending;
    private long nextRunNanos;
    private long lastRunNanos;

    /** Whether the last collection left nothing to do but future takeovers, and nothing has changed since. */
    private boolean isComplete;

    /** Whether all members were in sync at the last check, with a stable membership that has not changed since. */
    private boolean areDeparturesFinal;

    /** Whether a member has departed since the members last agreed on who has departed. */
    private boolean hasNewDeparture;

    /** The departed hash at the time when the settled replicas were last published. */
    private long settledDepartedHash;

    private @Nullable SettledReplicas settled;

    CrdtGarbageCollector(
            NodeId self,
            Keyspace keyspace,
            MemberAgreement agreement,
            DurableKeyWriter durableWriter,
            Duration interval,
            Duration takeoverDelay) {
        this.self = self;
        this.keyspace = keyspace;
        this.agreement = agreement;
        this.durableWriter = durableWriter;
        this.intervalNanos = interval.toNanos();
        this.takeoverDelayNanos = takeoverDelay.toNanos();
    }

    void onMembersChanged(long nowNanos, Set<Long> departedReplicas) {
        nextRunNanos = nowNanos;
        areDeparturesFinal = false;
        hasNewDeparture |= !departedReplicas.isEmpty();
        isComplete = false;
        claims.clear();
        departedReplicas.forEach(replica -> takeoverAtNanos.put(replica, nowNanos + takeoverDelayNanos));
    }

    void onDataChanged() {
        isComplete = false;
    }

    /** Tracks the counters to which these local writes added reset or takeover metadata. */
    void onLocalWrite(int shardNumber, CausalContext dots) {
        onDataChanged();
        keyspace.shard(shardNumber).forEachOwnedWrite(dots, write -> {
            if (write.key().type().isCounter() && PNCounter.isUnsettled(write.content())) {
                unsettledCounters.add(write.key());
            }
        });
    }

    /** Runs a collection if one is due, and returns the shards that it wrote to. */
    SortedSet<Integer> tick(long nowNanos, Collection<Neighbor> neighbors) {
        SortedSet<Integer> writtenShards = new TreeSet<>();
        if (isDue(nowNanos)) {
            lastRunNanos = nowNanos;
            nextRunNanos = nowNanos + intervalNanos;
            long localHash = agreement.departedHash();
            boolean areAllInSync = !durableWriter.blocksReplicaRetirement(nowNanos) && agreement.areAllInSync(nowNanos);
            areDeparturesFinal = areAllInSync && agreement.isMembershipStable(nowNanos);
            hasNewDeparture &= !areDeparturesFinal;
            isComplete = areDeparturesFinal || (!CrdtAntiEntropy.isFewEnough(neighbors.size()) && !needsAgreement());
            if (areDeparturesFinal && (settled == null || settledDepartedHash != localHash)) {
                publishSettledReplicas(localHash);
            }
            if (areAllInSync) {
                compactCounters(writtenShards);
                isClaimPending = false;
                retireDepartedReplicas(nowNanos, neighbors, writtenShards);
                if (isClaimPending) {
                    nextRunNanos = nowNanos + intervalNanos / 20; // A take may be waiting for the rights.
                }
            }
        }
        return writtenShards;
    }

    /** Returns whether a collection waits for all members to be in sync. After a mere join, most have nothing to do. */
    boolean needsAgreement() {
        return settled == null || hasNewDeparture || !unsettledCounters.isEmpty() || agreement.isFirstMember();
    }

    boolean isDue(long nowNanos) {
        return nowNanos - nextRunNanos >= 0;
    }

    /** Returns the time until a collection has something to do, as {@link Replicator#idleNanos} defines it. */
    long idleNanos(long nowNanos) {
        if (!isComplete || isClaimPending || !unsettledCounters.isEmpty()) {
            return 0;
        }
        return waitingReplicas(lastRunNanos).stream()
                .filter(replica -> agreement.isFirstMember())
                .mapToLong(replica -> Math.max(0, takeoverAtNanos.getOrDefault(replica, nowNanos) - nowNanos))
                .min()
                .orElse(Long.MAX_VALUE);
    }

    private void publishSettledReplicas(long departedHash) {
        SortedSet<Long> replicas = new TreeSet<>();
        for (int shardNumber = 0; shardNumber < Key.SHARDS; shardNumber++) {
            replicas.addAll(agreement.departedDots(keyspace.shard(shardNumber)).replicas());
        }
        settledDepartedHash = departedHash;
        settled = new SettledReplicas(replicas);
        keyspace.setSettledReplicas(settled);
    }

    /** Returns the settled replicas, or null if this node has never been in sync with all members. */
    @Nullable
    SettledReplicas settledReplicas() {
        return settled;
    }

    /** Returns whether the replica has departed and none of its writes can still arrive at any member. */
    boolean hasDepartedForGood(long replica) {
        return areDeparturesFinal && !agreement.memberUids().contains(replica);
    }

    private void compactCounters(SortedSet<Integer> written) {
        for (Key key : List.copyOf(unsettledCounters)) {
            keyspace.write(key.shard(), shard -> {
                Delta delta = ExpiryStamp.keptDuring(shard, self.uid(), key, current -> compact(current, key));
                if (!delta.isEmpty()) {
                    written.add(key.shard());
                }
                return delta;
            });
        }
    }

    private Delta compact(Shard shard, Key key) {
        PNCounter counter = PNCounter.in(shard, key);
        boolean isMetadataConfirmed = isConfirmed(key, counter.unsettled(self.uid()));
        if (isMetadataConfirmed && counter.settled(self.uid()).isEmpty()) {
            unsettledCounters.remove(key);
            compactionTargets.remove(key);
            return Delta.EMPTY;
        }
        PNCounter target = new PNCounter(shard, compactionTargets.computeIfAbsent(key, shard::key));
        if (!isConfirmed(key, target.writes().dots())) {
            return Delta.EMPTY;
        }
        compactionTargets.put(key, counter.writes());
        return isMetadataConfirmed ? counter.settled(self.uid(), target) : counter.settledAsOf(self.uid(), target);
    }

    /** A deletion that the log lacks must keep its record too, because only that can be handed over. */
    private boolean isConfirmed(Key key, CausalContext dots) {
        return agreement.confirmOrQuery(key.shard(), dots) && !durableWriter.hasYetToStore(key, dots);
    }

    private void retireDepartedReplicas(long nowNanos, Collection<Neighbor> neighbors, SortedSet<Integer> written) {
        for (int shardNumber = 0; agreement.isFirstMember() && shardNumber < Key.SHARDS; shardNumber++) {
            Shard now = keyspace.shard(shardNumber);
            CausalContext departed = agreement.departedDots(now);
            SortedSet<Key> keys = new TreeSet<>();
            now.forEachOwnedWrite(departed, write -> {
                if (!write.key().type().isCounter()
                        || nowNanos
                                        - takeoverAtNanos.computeIfAbsent(
                                                write.replica(), first -> nowNanos + takeoverDelayNanos)
                                >= 0) {
                    keys.add(write.key());
                }
            });
            if (!keys.isEmpty() && agreement.verifyOrQuery(shardNumber)) {
                CausalContext due = departed.without(waitingReplicas(nowNanos));
                keys.forEach(key -> keyspace.write(
                        key.shard(),
                        shard -> ExpiryStamp.keptDuring(
                                shard,
                                self.uid(),
                                key,
                                current -> key.type() == Key.Type.BOUNDED_COUNTER
                                        ? claimOrRetire(neighbors, current, key, departed)
                                        : retirementDelta(
                                                current, key, key.type().isCounter() ? due : departed))));
                written.add(shardNumber);
            } else if (!keys.isEmpty()) {
                isComplete = false;
            }
        }
        waitingReplicas(nowNanos).stream().skip(MAX_WAITING_REPLICAS).forEach(replica -> {
            takeoverAtNanos.put(replica, nowNanos);
            isComplete = false;
        });
    }

    private Delta claimOrRetire(Collection<Neighbor> neighbors, Shard shard, Key key, CausalContext departed) {
        BoundedCounter counter = BoundedCounter.in(shard, key);
        CausalContext settled = departed.without(counter.findUnsettledClaims(departed));
        Delta claim = counter.claimed(self.uid(), settled);
        if (!claim.isEmpty()) {
            claims.remove(key);
            isClaimPending = true;
            return claim;
        }
        Delta retirement = counter.retired(self.uid(), settled);
        // The current account has every claim, and stays the one to confirm while this node writes newer ones.
        CausalContext account =
                claims.computeIfAbsent(key, first -> shard.key(key).dotsBy(self.uid()));
        boolean isSeenByAll =
                neighbors.stream().allMatch(neighbor -> account.leq(neighbor.queue.seenDots(key.shard())));
        if (!retirement.isEmpty() && !isSeenByAll && !agreement.confirmOrQuery(key.shard(), account)) {
            isClaimPending = true;
            return Delta.EMPTY;
        }
        claims.remove(key);
        return retirement;
    }

    /** Returns the departed replicas whose counters are not due for their takeover, the latest first. */
    private List<Long> waitingReplicas(long nowNanos) {
        return takeoverAtNanos.entrySet().stream()
                .filter(entry -> entry.getValue() - nowNanos > 0)
                .sorted(Comparator.comparingLong(entry -> nowNanos - entry.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Returns whether the totals of a departed replica may have been taken over. */
    boolean mayHaveRetired(long nowNanos, long replica) {
        Long atNanos = takeoverAtNanos.get(replica);
        return atNanos == null || nowNanos - atNanos >= 0;
    }

    private Delta retirementDelta(Shard shard, Key key, CausalContext departed) {
        return switch (key.type()) {
            case COUNTER, GROW_ONLY_COUNTER -> PNCounter.in(shard, key).retired(self.uid(), departed);
            case BOUNDED_COUNTER -> BoundedCounter.in(shard, key).retired(self.uid(), departed);
            case PRESENCE -> shard.removed(self.uid(), shard.key(key).dots().intersect(departed));
            case SET, GROW_ONLY_SET, REMOVE_WINS_SET, REGISTER, MULTI_REGISTER, FLAG, DISABLE_WINS_FLAG, MAP ->
                throw new AssertionError(key + " does not have an owned type");
        };
    }
}
