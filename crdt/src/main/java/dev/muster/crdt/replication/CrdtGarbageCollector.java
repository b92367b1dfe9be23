package dev.muster.crdt.replication;

import dev.muster.crdt.BoundedCounter;
import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.PNCounter;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Fingerprint;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.crdt.keyspace.SettledReplicas;
import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Garbage collects replication metadata: replacement records that all neighbors have received, the owned writes of
 * departed replicas, and the reset and takeover metadata that this node keeps in counters for in-flight writes.
 *
 * <p>A replica has departed when it is no longer a member, but its last writes may still be traveling between the
 * survivors. Members are <em>in sync</em> when they report the same membership, the same dots of departed replicas, and
 * the same remaining writes of those replicas. Once all are in sync, no further writes of departed replicas can appear,
 * because messages from non-members are rejected.
 *
 * <p>The first member in node order, on which all agree, then <em>retires</em> the departed replicas by taking over
 * their remaining writes. If a membership change makes another member the first, it must hear from all members again,
 * and so receives all earlier takeovers. Rights to bounded counters are taken over only from released replicas; see
 * {@link BoundedCounter#retired}.
 *
 * <p>Writes that other members made before they saw the current membership can still be in flight, such as a reset of a
 * counter that is being taken over. Each member must therefore report its causal context, and all of that context must
 * have arrived here first.
 *
 * <p>Not thread safe; only the replicator uses it.
 */
final class CrdtGarbageCollector {
    /** The approximate memory footprint of one replacement record. */
    private static final int REPLACEMENT_BYTES = 256;

    /**
     * The minimum number of digest intervals for which a replacement is kept for members that are not peers, since they
     * send no acknowledgments.
     */
    private static final int RETENTION_INTERVALS = 10;

    /** More departed replicas than this do not wait for their takeover, which bounds the size of a counter. */
    private static final int MAX_WAITING_REPLICAS = 32;

    private final NodeId self;
    private final Keyspace keyspace;
    private final long intervalNanos;
    private final long takeoverDelayNanos;

    /** When the counters of each departed replica may be taken over. Until then, a hand-over can still reset them. */
    private final Map<Long, Long> takeoverAtNanos = new HashMap<>();

    /** For each bounded counter, the account of this node that all members must have before it takes over rights. */
    private final Map<Key, CausalContext> claims = new HashMap<>();

    private final int maxReplacements;
    private final SortedSet<Long> members = new TreeSet<>();

    /**
     * For each shard, the version from which the cached hash below was computed. Reset to null when the membership
     * changes.
     */
    private final @Nullable Shard[] lastHashedShards = new Shard[Key.SHARDS];

    private final long[] departedHashes = new long[Key.SHARDS];

    /** The counters in which this node has written reset or takeover metadata. */
    private final SortedSet<Key> unsettledCounters = new TreeSet<>();

    /**
     * The shards' contexts at the start of the current retention period. The next field holds those of the previous
     * period.
     */
    private List<CausalContext> recentContexts = Collections.nCopies(Key.SHARDS, CausalContext.EMPTY);

    private List<CausalContext> expiredContexts = recentContexts;
    private long recentSinceNanos;

    private boolean isClaimPending;
    private long membersHash;
    private boolean isFirstMember = true;
    private long nextRunNanos;
    /** Whether this node has received the membership yet. */
    private boolean hasMembership;

    private long stableAtNanos;
    /** Whether all members were in sync at the last check, with a stable membership that has not changed since. */
    private boolean areDeparturesFinal;
    /** The departed hash at the time when the settled replicas were last published. */
    private long settledDepartedHash;

    private @Nullable SettledReplicas settled;

    CrdtGarbageCollector(NodeId self, Keyspace keyspace, CrdtSettings settings, Duration takeoverDelay) {
        this.takeoverDelayNanos = takeoverDelay.toNanos();
        this.self = self;
        this.keyspace = keyspace;
        this.intervalNanos = settings.digestInterval().toNanos();
        this.maxReplacements = settings.bufferBytes() / REPLACEMENT_BYTES;
        members.add(self.uid());
    }

    void onMembersChanged(long nowNanos, SortedSet<NodeId> neighbors) {
        nextRunNanos = nowNanos;
        recentSinceNanos = hasMembership ? recentSinceNanos : nowNanos;
        hasMembership = true;
        stableAtNanos = nowNanos + intervalNanos;
        areDeparturesFinal = false;
        claims.clear();
        Arrays.fill(lastHashedShards, null);
        Set<Long> former = new TreeSet<>(members);
        members.clear();
        members.add(self.uid());
        neighbors.forEach(node -> members.add(node.uid()));
        former.removeAll(members);
        former.forEach(replica -> takeoverAtNanos.put(replica, nowNanos + takeoverDelayNanos));
        membersHash = members.stream().reduce(0L, Fingerprint::of);
        isFirstMember = neighbors.isEmpty() || self.compareTo(neighbors.first()) < 0;
    }

    /** Tracks the counters to which these local writes added reset or takeover metadata. */
    void onLocalWrite(int shardNumber, CausalContext dots) {
        keyspace.shard(shardNumber).forEachOwnedWrite(dots, write -> {
            if (write.key().type().isCounter() && PNCounter.isUnsettled(write.content())) {
                unsettledCounters.add(write.key());
            }
        });
    }

    /**
     * Runs a collection if one is due, and returns the shards that it wrote to. While retirement is blocked, only
     * replacement records are collected.
     */
    SortedSet<Integer> tick(long nowNanos, Collection<Neighbor> neighbors, boolean isRetirementBlocked) {
        SortedSet<Integer> writtenShards = new TreeSet<>();
        if (isDue(nowNanos)) {
            nextRunNanos = nowNanos + intervalNanos;
            dropUnneededReplacements(nowNanos, neighbors);
            long localHash = departedHash();
            boolean areAllInSync = !isRetirementBlocked && areAllInSync(neighbors);
            areDeparturesFinal = areAllInSync && isMembershipStable(nowNanos);
            if (areDeparturesFinal && (settled == null || settledDepartedHash != localHash)) {
                publishSettledReplicas(localHash);
            }
            if (areAllInSync) {
                compactCounters(neighbors, writtenShards);
                isClaimPending = false;
                retireDepartedReplicas(nowNanos, neighbors, writtenShards);
                if (isClaimPending) {
                    nextRunNanos = nowNanos + intervalNanos / 20; // A take may be waiting for the rights.
                }
            }
        }
        return writtenShards;
    }

    boolean isDue(long nowNanos) {
        return nowNanos - nextRunNanos >= 0;
    }

    /** Returns those of the dots that this node has had for at least a retention period. */
    CausalContext retainedLongEnough(int shardNumber, CausalContext dots) {
        return dots.intersect(expiredContexts.get(shardNumber));
    }

    /** Returns whether all neighbors report the same membership and departed replicas as this node. */
    boolean areAllInSync(Collection<Neighbor> neighbors) {
        long localHash = departedHash();
        return neighbors.stream().allMatch(neighbor -> neighbor.isInSync(localHash));
    }

    /** Returns whether the membership has been unchanged for long enough to assume that it is complete. */
    boolean isMembershipStable(long nowNanos) {
        return hasMembership && nowNanos - stableAtNanos >= 0;
    }

    Set<Long> memberUids() {
        return Collections.unmodifiableSet(members);
    }

    private void publishSettledReplicas(long departedHash) {
        SortedSet<Long> replicas = new TreeSet<>();
        for (int shardNumber = 0; shardNumber < Key.SHARDS; shardNumber++) {
            replicas.addAll(departedDots(keyspace.shard(shardNumber)).replicas());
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
        return areDeparturesFinal && !members.contains(replica);
    }

    /** Returns the hash that members compare to check that they are in sync; see {@link ReplicationMessage.Summary}. */
    long departedHash() {

        long sum = membersHash;
        for (int shardNumber = 0; shardNumber < Key.SHARDS; shardNumber++) {
            Shard shard = keyspace.shard(shardNumber);
            if (isDifferentInstance(shard, lastHashedShards[shardNumber])) {
                lastHashedShards[shardNumber] = shard;
                departedHashes[shardNumber] = shardDepartedHash(shardNumber, shard);
            }
            sum += departedHashes[shardNumber];
        }
        return sum;
    }

    @SuppressWarnings("ReferenceEquality") // Comparing the contents would cost more than recomputing the hash.
    private static boolean isDifferentInstance(Shard now, @Nullable Shard before) {
        return now != before;
    }

    private long shardDepartedHash(int shardNumber, Shard shard) {
        CausalContext departed = departedDots(shard);
        if (departed.isEmpty()) {
            return 0;
        }
        long[] ownedWritesHash = {0};
        shard.forEachOwnedWrite(departed, write -> ownedWritesHash[0] += write.hash());
        return Fingerprint.of(shardNumber, departed.fingerprint(membersHash), ownedWritesHash[0]);
    }

    private CausalContext departedDots(Shard shard) {
        return shard.context().without(members);
    }

    private void dropUnneededReplacements(long nowNanos, Collection<Neighbor> neighbors) {
        if (nowNanos - recentSinceNanos >= RETENTION_INTERVALS * intervalNanos) {
            recentSinceNanos = nowNanos;
            expiredContexts = recentContexts;
            recentContexts = IntStream.range(0, Key.SHARDS)
                    .mapToObj(shardNumber -> keyspace.shard(shardNumber).context())
                    .toList();
        }
        List<Neighbor> peers =
                neighbors.stream().filter(neighbor -> neighbor.isPeer).toList();
        int kept = 0;
        for (int shardNumber = 0; shardNumber < Key.SHARDS; shardNumber++) {
            Shard shard = keyspace.shard(shardNumber);
            if (shard.replacementCount() > 0) {
                CausalContext seenByAllPeers = shard.context();
                for (Neighbor peer : peers) {
                    seenByAllPeers = seenByAllPeers.intersect(peer.seenDots(shardNumber));
                }
                keyspace.dropReplacements(
                        shardNumber,
                        peers.size() < neighbors.size()
                                ? seenByAllPeers.intersect(expiredContexts.get(shardNumber))
                                : seenByAllPeers);
                // If the buffer limit is exceeded, first drop the records that are kept only for non-peers, and then
                // all of them.
                for (CausalContext droppable : List.of(seenByAllPeers, shard.context())) {
                    if (kept + keyspace.shard(shardNumber).replacementCount() > maxReplacements) {
                        keyspace.dropReplacements(shardNumber, droppable);
                    }
                }
                kept += keyspace.shard(shardNumber).replacementCount();
            }
        }
    }

    private void compactCounters(Collection<Neighbor> neighbors, SortedSet<Integer> written) {
        for (Key key : List.copyOf(unsettledCounters)) {
            keyspace.write(key.shard(), shard -> {
                PNCounter counter = PNCounter.in(shard, key);
                if (!queryAndCheckConfirmed(neighbors, key.shard(), counter.unsettled(self.uid()), shard)) {
                    return Delta.EMPTY;
                }
                unsettledCounters.remove(key);
                written.add(key.shard());
                return ExpiryStamp.keptDuring(shard, self.uid(), key, current -> counter.settled(self.uid()));
            });
        }
    }

    private void retireDepartedReplicas(long nowNanos, Collection<Neighbor> neighbors, SortedSet<Integer> written) {
        for (int shardNumber = 0; isFirstMember && shardNumber < Key.SHARDS; shardNumber++) {
            Shard now = keyspace.shard(shardNumber);
            CausalContext departed = departedDots(now);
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
            if (!keys.isEmpty() && queryAndCheckConfirmed(neighbors, shardNumber, departed, now)) {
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
            }
        }
        waitingReplicas(nowNanos).stream()
                .skip(MAX_WAITING_REPLICAS)
                .forEach(replica -> takeoverAtNanos.put(replica, nowNanos));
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
        neighbors.forEach(neighbor -> neighbor.queryUnlessReported(key.shard(), account));
        if (!retirement.isEmpty()
                && !neighbors.stream()
                        .allMatch(neighbor -> account.leq(neighbor.seenDots(key.shard()))
                                || neighbor.hasConfirmed(key.shard(), account, shard.context()))) {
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
        return !isFirstMember || atNanos == null || nowNanos - atNanos >= 0;
    }

    /**
     * Returns whether another member retires departed replicas, and may start to work on this key. It takes over a
     * frozen account of the replica as soon as any member releases it.
     */
    boolean mayBeRetiredByOther(Key key, long replica) {
        Shard shard = keyspace.shard(key.shard());
        return !isFirstMember
                && (!retirementDelta(shard, key, departedDots(shard)).isEmpty()
                        || (key.type() == Key.Type.BOUNDED_COUNTER
                                && BoundedCounter.in(shard, key).hasAccount(replica)));
    }

    private static boolean queryAndCheckConfirmed(
            Collection<Neighbor> neighbors, int shardNumber, CausalContext dots, Shard shard) {
        neighbors.forEach(neighbor -> neighbor.queryUnlessReported(shardNumber, dots));
        return neighbors.stream().allMatch(neighbor -> neighbor.hasConfirmed(shardNumber, dots, shard.context()));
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
