package dev.muster.membership.lease;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.downing.Split;
import dev.muster.membership.downing.Strategy;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Keeps the cluster record in the store up to date with the membership. It also evicts members from the record, to
 * break a tie between two halves of the voters or to continue after the death of a majority. It has at most one store
 * request in flight, and sends none until it has received a first record. Not thread safe.
 */
final class ClusterRecordUpdater {
    /** A node without a lease may have been evicted, so it reads the record once per this many renewal intervals. */
    private static final int READ_EVERY_INTERVALS = 2;

    private final NodeId self;
    private final RecordedVoters recordedVoters;
    private final Strategy strategy;
    private final boolean isEnabled;
    /**
     * The renewal interval. Each member waits one interval longer than its predecessor before it writes, so that writes
     * rarely conflict.
     */
    private final long intervalNanos;

    private final long leaseNanos;

    private final SortedSet<NodeId> recordAwareMembers = new TreeSet<>();
    private final SortedSet<NodeId> evicted = new TreeSet<>();
    private boolean isAwaitingStore = true;
    private long lastRequestNanos;
    private boolean isRecordStale;
    private long staleSinceNanos;

    ClusterRecordUpdater(NodeId self, RecordedVoters recordedVoters, DowningSettings settings, long nowNanos) {
        this.self = self;
        this.recordedVoters = recordedVoters;
        this.strategy = settings.strategy();
        this.isEnabled = settings.usesClusterRecord();
        this.intervalNanos = settings.renewInterval().toNanos();
        this.leaseNanos = settings.lease().toNanos();
        this.lastRequestNanos = nowNanos;
    }

    /** Notes that {@code node} supports the cluster record if its message carried a revision. */
    void noteRecordSupport(NodeId node, long revision) {
        if (revision != LeaseMessage.RECORD_UNSUPPORTED) {
            recordAwareMembers.add(node);
        }
    }

    /**
     * Notes whether the sender of a renewal supports the cluster record, and sends it the newest record if its revision
     * is older.
     */
    void onRenewal(NodeId node, long revision, List<DowningOutput> outputs) {
        noteRecordSupport(node, revision);
        if (revision != LeaseMessage.RECORD_UNSUPPORTED
                && revision < recordedVoters.record().revision()) {
            outputs.add(new DowningOutput.Send(node, new LeaseMessage.RecordUpdate(recordedVoters.record())));
        }
    }

    /** Sends {@code record} to those of {@code members} that support the cluster record. */
    void broadcastRecord(ClusterRecord record, SortedSet<NodeId> members, List<DowningOutput> outputs) {
        Split.among(members, recordAwareMembers)
                .forEach(node -> outputs.add(new DowningOutput.Send(node, new LeaseMessage.RecordUpdate(record))));
    }

    /**
     * Returns whether the record has no voters or shares a node with this cluster. One shared node is enough, because a
     * node is only ever a member of one cluster.
     */
    boolean belongsToThisCluster(ClusterRecord storedRecord, Census census) {
        return storedRecord.voters().isEmpty()
                || storedRecord.voters().contains(self)
                || storedRecord.voters().stream()
                        .anyMatch(voter -> census.find(voter).isPresent());
    }

    /** Returns the configured strategy, with the store as its tie breaker if all members support the cluster record. */
    Strategy effectiveStrategy(Census census) {
        return strategy instanceof KeepMajority majority && areAllRecordAware(census.present())
                ? new KeepMajority(majority.role(), KeepMajority.TieBreaker.STORE)
                : strategy;
    }

    /** Returns whether there is a record and all of {@code members} are known to count quorums against it. */
    private boolean areAllRecordAware(Collection<NodeId> members) {
        Set<NodeId> others = new TreeSet<>(members);
        others.remove(self);
        return recordedVoters.hasRecord() && recordAwareMembers.containsAll(others);
    }

    /**
     * Returns the members that this node has evicted from the record or may have evicted. The node keeps its claims on
     * them until the eviction is known to have failed.
     */
    SortedSet<NodeId> evicted() {
        return evicted;
    }

    /** Allows the next store request, after the previous one has completed or timed out. */
    void onRequestCompleted() {
        isAwaitingStore = false;
    }

    /**
     * Asks the store to evict the claimed members if the survivors are not a quorum without the eviction. The survivors
     * must be half of the voters, or must all have outlived the other members.
     *
     * @param outlived the members that this node has proven dead while it held a lease
     */
    void evictClaimedMembersIfNoQuorum(
            long nowNanos,
            Census census,
            ClaimTracker claimTracker,
            DowningDecisions decisions,
            SortedSet<NodeId> outlived,
            List<DowningOutput> outputs) {
        SortedSet<NodeId> others = new TreeSet<>(claimTracker.claims().keySet());
        if (others.isEmpty()
                || !isEnabled
                || isAwaitingStore
                || !recordedVoters.hasRecord()
                || recordedVoters.pendingWrite().isPresent()) {
            return;
        }
        SortedSet<NodeId> survivors = Split.without(census.present(), others);
        if (!decisions.needsEviction(survivors)) {
            return;
        }
        SortedSet<NodeId> agreeingVoters = claimTracker.votersAcceptingAllClaims(survivors);
        agreeingVoters.add(self);
        boolean mayBreakTies = areAllRecordAware(census.present()) || strategy.holds(census, survivors);
        Optional<ClusterRecord> next =
                mayBreakTies ? recordedVoters.computeEvictionRecord(others, agreeingVoters, census) : Optional.empty();
        // A tie-break leaves downed members counting against the survivors, and repeating it would change nothing.
        boolean isTieBreakUseless =
                next.isEmpty() || recordedVoters.formerMembers().containsAll(others);
        if (isTieBreakUseless && areAllRecordAware(survivors)) {
            SortedSet<NodeId> lost = new TreeSet<>(others);
            lost.addAll(census.down());
            next = recordedVoters.computeSurvivorRecord(
                    lost,
                    voter -> voter.equals(self)
                            ? outlived.containsAll(lost)
                            : agreeingVoters.contains(voter) && claimTracker.hasOutlived(voter, lost),
                    census);
        }
        if (next.isPresent()) {
            evicted.addAll(others);
            requestWrite(nowNanos, next.get(), outputs);
        }
    }

    /**
     * Retries a write whose outcome is unknown, or writes membership changes once it is this node's turn. Otherwise,
     * reads the record periodically while this node has no lease or no record.
     */
    void syncRecord(long nowNanos, Census census, boolean hasLease, List<DowningOutput> outputs) {
        if (!isEnabled || isAwaitingStore) {
            return;
        }
        Optional<ClusterRecord> pendingWrite = recordedVoters.pendingWrite();
        if (pendingWrite.isPresent()) {
            if (nowNanos - lastRequestNanos >= intervalNanos) {
                requestWrite(nowNanos, pendingWrite.get(), outputs);
            }
            return;
        }
        evicted.retainAll(recordedVoters.formerMembers());
        Optional<ClusterRecord> next = recordedVoters.computeNextRecord(census, hasLease);
        if (next.isEmpty()) {
            isRecordStale = false;
        } else if (!isRecordStale) {
            isRecordStale = true;
            staleSinceNanos = nowNanos;
        }
        if (next.isPresent() && nowNanos - staleSinceNanos >= writeDelayNanos(census)) {
            requestWrite(nowNanos, next.get(), outputs);
        } else if ((!hasLease || !recordedVoters.hasRecord())
                && nowNanos - lastRequestNanos >= READ_EVERY_INTERVALS * intervalNanos) {
            markRequestSent(nowNanos);
            outputs.add(new DowningOutput.ReadRecord());
        }
    }

    /**
     * Returns how long this node leaves a stale record to the other members. Pekko publishes one gossip update as one
     * event per member, so a node can see itself become up before it sees a member that joined at the same time. The
     * extra lease period lets that event arrive, which keeps the member from being recorded as removed.
     */
    private long writeDelayNanos(Census census) {
        int turn = census.settled().headSet(self).size();
        return turn * intervalNanos + (recordedVoters.hasUnseenVoter(census) ? leaseNanos : 0);
    }

    private void requestWrite(long nowNanos, ClusterRecord next, List<DowningOutput> outputs) {
        markRequestSent(nowNanos);
        recordedVoters.setPendingWrite(next);
        outputs.add(new DowningOutput.WriteRecord(next));
    }

    private void markRequestSent(long nowNanos) {
        isAwaitingStore = true;
        lastRequestNanos = nowNanos;
    }

    void retainMembers(Collection<NodeId> members) {
        recordAwareMembers.retainAll(members);
        evicted.retainAll(members);
    }
}
