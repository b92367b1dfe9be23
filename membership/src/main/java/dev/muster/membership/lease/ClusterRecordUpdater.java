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
 * Keeps the record in the store in step with the members, and has some of them struck out where half of the voters have to go on without
 * the others. Asks one thing at a time, and nothing before it has first been told what a store keeps. Not thread safe.
 */
final class ClusterRecordUpdater {
    /** A node without a lease may be out, so it reads the record this often, in intervals. */
    private static final int READ_EVERY_INTERVALS = 2;

    private final NodeId self;
    private final RecordedVoters recordedVoters;
    private final Strategy strategy;
    private final boolean isEnabled;
    /** How long one member lets another try first. */
    private final long intervalNanos;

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
        this.lastRequestNanos = nowNanos;
    }

    /** {@code node} has said which record it knows, so it counts by the record, too. */
    void noteRecordSupport(NodeId node, long revision) {
        if (revision != LeaseMessage.RECORD_UNSUPPORTED) {
            recordAwareMembers.add(node);
        }
    }

    /** The same by a renewal; whoever knows an older record is told the newest. */
    void onRenewal(NodeId node, long revision, List<DowningOutput> outputs) {
        noteRecordSupport(node, revision);
        if (revision != LeaseMessage.RECORD_UNSUPPORTED
                && revision < recordedVoters.record().revision()) {
            outputs.add(new DowningOutput.Send(node, new LeaseMessage.RecordUpdate(recordedVoters.record())));
        }
    }

    /** Tells those of {@code members} that can be told of a record. */
    void broadcastRecord(ClusterRecord record, SortedSet<NodeId> members, List<DowningOutput> outputs) {
        Split.among(members, recordAwareMembers)
                .forEach(node -> outputs.add(new DowningOutput.Send(node, new LeaseMessage.RecordUpdate(record))));
    }

    /** Whoever shares a member with this cluster is this cluster, as no run is a member twice. */
    boolean belongsToThisCluster(ClusterRecord storedRecord, Census census) {
        return storedRecord.voters().isEmpty()
                || storedRecord.voters().contains(self)
                || storedRecord.voters().stream()
                        .anyMatch(voter -> census.find(voter).isPresent());
    }

    /** Where all members count by the record, the store decides which of two halves goes on. */
    Strategy effectiveStrategy(Census census) {
        return strategy instanceof KeepMajority majority && areAllRecordAware(census.present())
                ? new KeepMajority(majority.role(), KeepMajority.TieBreaker.STORE)
                : strategy;
    }

    /** Whether it is known of all these that they count by the record. */
    private boolean areAllRecordAware(Collection<NodeId> members) {
        Set<NodeId> others = new TreeSet<>(members);
        others.remove(self);
        return recordedVoters.hasRecord() && recordAwareMembers.containsAll(others);
    }

    /**
     * Members that this node has had struck out, or may have: it claims them until it knows that they are not struck
     * out.
     */
    SortedSet<NodeId> evicted() {
        return evicted;
    }

    /** The store has answered, or will not: another question may be asked. */
    void onRequestCompleted() {
        isAwaitingStore = false;
    }

    /** Half of the voters are no quorum without those that this node claims, unless the store strikes these out. */
    void evictClaimedMembersIfTied(
            long nowNanos,
            Census census,
            ClaimTracker claimTracker,
            DowningDecisions decisions,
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
        SortedSet<NodeId> agreeingVoters = claimTracker.votersAcceptingAllClaims(survivors);
        agreeingVoters.add(self);
        boolean mayBreakTies = areAllRecordAware(census.present()) || strategy.holds(census, survivors);
        if (mayBreakTies && decisions.needsStoreTieBreak(survivors)) {
            recordedVoters.computeEvictionRecord(others, agreeingVoters, census).ifPresent(next -> {
                evicted.addAll(others);
                requestWrite(nowNanos, next, outputs);
            });
        }
    }

    /** Writes what has changed when it is this node's turn, and asks when it has to know. */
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
        int turn = census.settled().headSet(self).size();
        if (next.isPresent() && nowNanos - staleSinceNanos >= turn * intervalNanos) {
            requestWrite(nowNanos, next.get(), outputs);
        } else if ((!hasLease || !recordedVoters.hasRecord())
                && nowNanos - lastRequestNanos >= READ_EVERY_INTERVALS * intervalNanos) {
            markRequestSent(nowNanos);
            outputs.add(new DowningOutput.ReadRecord());
        }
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

    /** Forgets whoever is a member no more. */
    void retainMembers(Collection<NodeId> members) {
        recordAwareMembers.retainAll(members);
        evicted.retainAll(members);
    }
}
