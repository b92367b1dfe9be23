package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Fingerprint;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.membership.NodeId;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Establishes that the members agree on who has departed and on what those replicas wrote.
 *
 * <p>A replica has departed when it is no longer a member, but its last writes may still be traveling between the
 * survivors. Two members are <em>in sync</em> when they have the same <em>departed hash</em>, which covers the
 * membership and the dots of departed replicas. Neither changes when members write or delete. Once all members are in
 * sync, no further writes of departed replicas can appear, because messages from non-members are rejected.
 *
 * <p>Not thread safe; only the replicator uses it.
 */
final class MemberAgreement {
    private final NodeId self;
    private final Keyspace keyspace;
    private final SortedMap<NodeId, Neighbor> neighbors;
    private final JoinTracker join;
    private final long stableAfterNanos;
    private final SortedSet<Long> members = new TreeSet<>();
    /** For each shard, the version from which the hashes below were computed. */
    private final @Nullable Shard[] hashedVersions = new Shard[Key.SHARDS];

    private final long[] departedHashes = new long[Key.SHARDS];

    private long membersHash;
    private boolean hasMembership;
    private long stableAtNanos;
    private boolean hasCaughtUp;

    /** Creates an agreement that shares the replicator's live map of neighbors. */
    MemberAgreement(
            NodeId self,
            Keyspace keyspace,
            SortedMap<NodeId, Neighbor> neighbors,
            JoinTracker join,
            long stableAfterNanos) {
        this.join = join;
        this.self = self;
        this.keyspace = keyspace;
        this.neighbors = neighbors;
        this.stableAfterNanos = stableAfterNanos;
        members.add(self.uid());
    }

    /** Starts over after the map of neighbors has changed, and returns the replicas that have departed. */
    Set<Long> onMembersChanged(long nowNanos) {
        hasMembership = true;
        stableAtNanos = nowNanos + stableAfterNanos;
        Set<Long> departed = new TreeSet<>(members);
        members.retainAll(Set.of(self.uid()));
        for (Neighbor neighbor : neighbors.values()) {
            members.add(neighbor.node.uid());
            neighbor.reportedDepartedHash = null;
            neighbor.agreedDepartedHash = null;
        }
        departed.removeAll(members);
        membersHash = members.stream().reduce(0L, Fingerprint::of);
        Arrays.fill(hashedVersions, null);
        return departed;
    }

    Set<Long> memberUids() {
        return Collections.unmodifiableSet(members);
    }

    /** Returns whether this node is the first member in node order, which maintains the data for all. */
    boolean isFirstMember() {
        return neighbors.isEmpty() || self.compareTo(neighbors.firstKey()) < 0;
    }

    /** Returns whether the membership has been unchanged for long enough to assume that it is complete. */
    boolean isMembershipStable(long nowNanos) {
        return hasMembership && nowNanos - stableAtNanos >= 0;
    }

    CausalContext departedDots(Shard shard) {
        return shard.context().without(members);
    }

    @SuppressWarnings("ReferenceEquality") // Comparing the contents would cost more than recomputing the hash.
    long departedHash() {
        long sum = membersHash;
        for (int shardNumber = 0; shardNumber < Key.SHARDS; shardNumber++) {
            Shard shard = keyspace.shard(shardNumber);
            if (shard != hashedVersions[shardNumber]) {
                hashedVersions[shardNumber] = shard;
                departedHashes[shardNumber] = hashOf(shardNumber, shard);
            }
            sum += departedHashes[shardNumber];
        }
        return sum;
    }

    private long hashOf(int shardNumber, Shard shard) {
        CausalContext departed = departedDots(shard);
        return departed.isEmpty() ? 0 : Fingerprint.of(shardNumber, departed.fingerprint(membersHash));
    }

    /** Records the departed hash of a summary, and returns whether it matches this node's. */
    boolean onHashReported(Neighbor from, long hash) {
        from.reportedDepartedHash = hash;
        boolean isMatch = hash == departedHash();
        if (isMatch) {
            markInSync(from);
        } else {
            from.agreedDepartedHash = null;
        }
        return isMatch;
    }

    private void markInSync(Neighbor neighbor) {
        if (!isEqual(neighbor.agreedDepartedHash, departedHash())) {
            neighbor.agreedDepartedHash = departedHash();
            neighbor.agreedRound = neighbor.reports.startRound();
            neighbor.verifiedShards.clear();
        }
    }

    /** Returns whether the neighbor is in sync, also if this node has only now received what the neighbor reported. */
    boolean isInSync(Neighbor neighbor) {
        if (neighbor.reportedDepartedHash == null) {
            return false; // This spares the hash, which visits every shard.
        }
        long hash = departedHash();
        if (isEqual(neighbor.agreedDepartedHash, hash)) {
            return true;
        }
        boolean isMatch = isEqual(neighbor.reportedDepartedHash, hash);
        if (isMatch) {
            markInSync(neighbor);
        }
        return isMatch;
    }

    private static boolean isEqual(@Nullable Long known, long hash) {
        return known != null && known == hash;
    }

    /**
     * Returns whether all members are in sync, and this node has received the data that its peers had when it joined.
     * Before that, it may have the dot of a replaced write and lack the replacement.
     */
    boolean areAllInSync(long nowNanos) {
        if (!testAll(neighbors.values(), this::isInSync) || !(join.hasJoined() || neighbors.isEmpty())) {
            return false;
        }
        boolean hasAll = hasCaughtUp
                || testAll(
                        neighbors.values(),
                        neighbor -> !neighbor.isPeer
                                || neighbor.reports.countUnconfirmedShards(ContextReports.FIRST_ROUND) == 0);
        hasCaughtUp |= hasAll && isMembershipStable(nowNanos);
        return hasAll;
    }

    /**
     * Returns whether every member has observed the dots, and all that it had written by then has arrived here. Only
     * reports that were made in sync count. Schedules queries for those that are missing. All members must be in sync.
     */
    boolean confirmOrQuery(int shard, CausalContext dots) {
        return testAll(
                neighbors.values(), neighbor -> neighbor.reports.confirmOrQuery(shard, neighbor.agreedRound, dots));
    }

    /**
     * Returns whether this node has every takeover and reset that any member made in the shard before it was in sync,
     * and holds no write that those have replaced. Schedules the queries for that. All members must be in sync.
     */
    boolean verifyOrQuery(int shard) {
        boolean isVerified = confirmOrQuery(shard, CausalContext.EMPTY);
        for (Neighbor neighbor : neighbors.values()) {
            if (!neighbor.verifiedShards.get(shard)) {
                neighbor.shardsToVerify.set(shard);
                isVerified = false;
            }
        }
        return isVerified;
    }

    void reportWaits(SlowWaits waits) {
        List<NodeId> awaited = neighbors.values().stream()
                .filter(neighbor -> !isInSync(neighbor))
                .map(neighbor -> neighbor.node)
                .toList();
        if (!awaited.isEmpty()) {
            waits.add(
                    membersHash + ":" + departedHash(),
                    "the members " + awaited + " to report the same membership and the same writes of departed members."
                            + " Until then, no node with durable keys can start and no hand-over is merged");
        }
    }

    /** Tests every neighbor, even after a failure, because the test may schedule a query. */
    private static boolean testAll(Collection<Neighbor> all, Predicate<Neighbor> test) {
        boolean isAll = true;
        for (Neighbor neighbor : all) {
            isAll &= test.test(neighbor);
        }
        return isAll;
    }
}
