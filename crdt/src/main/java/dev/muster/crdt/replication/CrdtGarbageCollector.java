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
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Removes what nobody needs any more: replacements that all neighbors have heard of, what departed replicas left
 * behind that only they could replace, and what this node wrote to counters for the sake of writes that may have been
 * under way.
 *
 * <p>A replica has departed when it is no member. Its last writes may still be on the way between survivors. Once all
 * members say that they know the same members, have seen the same of everyone who departed, and have the same left of
 * that, nobody can learn more, since nothing is accepted from a node that is no member. Then the first member, whom all
 * agree on, takes over what is left. If another becomes the first, because of who joined or left, it has to hear from
 * all members again, and so of all that was taken over before. Rights to bounded counters are taken over only from
 * replicas that have released them; see {@link BoundedCounter#retired}.
 *
 * <p>What others wrote before they knew the present members may still be on the way, such as the reset of a counter
 * that is taken over. So each member has to say what it has seen, and all of that must have arrived here.
 *
 * <p>Not thread safe: the replicator owns it.
 */
final class CrdtGarbageCollector {
    /** About what one replacement takes in memory. */
    private static final int REPLACEMENT_BYTES = 256;

    /** For at least so many intervals a replacement is kept for members that are no peers, and so acknowledge nothing. */
    private static final int RETENTION_INTERVALS = 10;

    private final NodeId self;
    private final Keyspace keyspace;
    private final long intervalNanos;
    private final int maxReplacements;
    private final SortedSet<Long> members = new TreeSet<>();

    /** By shard: as it was when its part of {@link #departedHash} was last computed, and that part; null since the members changed. */
    private final @Nullable Shard[] lastHashedShards = new Shard[Key.SHARDS];

    private final long[] departedHashes = new long[Key.SHARDS];

    /** Counters to which this node has written more than a total. */
    private final SortedSet<Key> unsettledCounters = new TreeSet<>();

    /** By shard: what was here when the last such time began, and when the one before did. */
    private List<CausalContext> recentContexts = Collections.nCopies(Key.SHARDS, CausalContext.EMPTY);

    private List<CausalContext> expiredContexts = recentContexts;
    private long recentSinceNanos;

    private long membersHash;
    private boolean isFirstMember = true;
    private long nextRunNanos;
    /** Whether this node has heard who the members are; when that was long enough ago to believe that these are all. */
    private boolean hasMembership;

    private long stableAtNanos;
    /** Whether all members were level about the departed when last looked at, and are still the same. */
    private boolean areDeparturesFinal;
    /** What was said about the departed when {@link #settledReplicas} was made. */
    private long settledDepartedHash;

    private @Nullable SettledReplicas settled;

    CrdtGarbageCollector(NodeId self, Keyspace keyspace, CrdtSettings settings) {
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
        Arrays.fill(lastHashedShards, null);
        members.clear();
        members.add(self.uid());
        neighbors.forEach(node -> members.add(node.uid()));
        membersHash = members.stream().reduce(0L, Fingerprint::of);
        isFirstMember = neighbors.isEmpty() || self.compareTo(neighbors.first()) < 0;
    }

    /** This node has written these dots to a shard. */
    void onLocalWrite(int shardNumber, CausalContext dots) {
        keyspace.shard(shardNumber).forEachOwnedWrite(dots, write -> {
            if (write.key().type().isCounter() && PNCounter.isUnsettled(write.content())) {
                unsettledCounters.add(write.key());
            }
        });
    }

    /** Returns the shards that this node wrote to. While it is held, what departed replicas left stays. */
    SortedSet<Integer> tick(long nowNanos, Collection<Neighbor> neighbors, boolean isRetirementBlocked) {
        SortedSet<Integer> writtenShards = new TreeSet<>();
        if (nowNanos - nextRunNanos >= 0) {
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
                retireDepartedReplicas(neighbors, writtenShards);
            }
        }
        return writtenShards;
    }

    /** Whether all say the same of members and departed replicas as this node. */
    boolean areAllInSync(Collection<Neighbor> neighbors) {
        long localHash = departedHash();
        return neighbors.stream().allMatch(neighbor -> neighbor.isInSync(localHash));
    }

    /** Whether the members have been the same for long enough to believe that these are all. */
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

    /** Null if this node was not yet level with all members. */
    @Nullable
    SettledReplicas settledReplicas() {
        return settled;
    }

    /** Whether no member can learn more of this replica than it has seen. */
    boolean hasDepartedForGood(long replica) {
        return areDeparturesFinal && !members.contains(replica);
    }

    /** See {@link ReplicationMessage.Summary}. */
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

    @SuppressWarnings("ReferenceEquality") // to compare what is in them costs more than the hash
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
                // Beyond the buffer: first what is kept only for those who are no peers, then all.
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
                return counter.settled(self.uid());
            });
        }
    }

    private void retireDepartedReplicas(Collection<Neighbor> neighbors, SortedSet<Integer> written) {
        for (int shardNumber = 0; isFirstMember && shardNumber < Key.SHARDS; shardNumber++) {
            Shard now = keyspace.shard(shardNumber);
            CausalContext departed = departedDots(now);
            SortedSet<Key> keys = new TreeSet<>();
            now.forEachOwnedWrite(departed, write -> keys.add(write.key()));
            if (!keys.isEmpty() && queryAndCheckConfirmed(neighbors, shardNumber, departed, now)) {
                keys.forEach(key -> keyspace.write(key.shard(), shard -> retirementDelta(shard, key, departed)));
                written.add(shardNumber);
            }
        }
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
