package dev.muster.membership.formation;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The cluster that the store names, as seen by a node that is in no cluster. Another may take its place once half of
 * its voters are gone: the other half can act only if the store strikes these out, and it does one or the other. A
 * voter is gone when another run is at its address, when its port on this machine is closed, or when DNS, which has to
 * name all who run, names it no more. Silence proves nothing.
 */
final class RecordedClusterTracker {
    private static final long READ_INTERVAL_NANOS = 1_000_000_000L;

    private final @Nullable Duration maxLeaseDuration;
    private @Nullable ClusterRecord lastRecord;
    private SortedSet<NodeId> terminatedNodes = Collections.emptySortedSet();
    private SortedSet<NodeId> possiblyLiveVoters = Collections.emptySortedSet();
    private boolean isReplaceableImmediately;
    private int previousVoterCount;
    private final Set<Long> ownClusterIds = new HashSet<>();
    private boolean isRequestPending;
    private long lastRequestNanos;
    private boolean isHalfGone;
    private long halfGoneSinceNanos;
    private long lastRevision;
    private String lastFailure = "";

    /** {@code maxLeaseDuration} is how long a member may act after it has lost touch with the others; null if no store keeps a record. */
    RecordedClusterTracker(@Nullable Duration maxLeaseDuration, long nowNanos) {
        this.maxLeaseDuration = maxLeaseDuration;
        this.lastRequestNanos = nowNanos - READ_INTERVAL_NANOS;
    }

    /** Whether a store keeps a record, as far as this node knows. */
    boolean isRecordKept() {
        return maxLeaseDuration != null && !ClusterRecord.UNKEPT.equals(lastRecord);
    }

    /** Whether a record was read, so that the store names one cluster only. */
    boolean hasRecord() {
        return lastRecord != null && isRecordKept();
    }

    /** The store has answered; {@code terminated} are those in the record whose ports on this machine are closed. */
    void onRecordReceived(ClusterRecord record, SortedSet<NodeId> terminated) {
        lastRecord = record;
        previousVoterCount = isOwnAttempt(record) || isUnjoinedFirstCluster(record)
                ? previousVoterCount
                : record.voters().size();
        terminatedNodes = new TreeSet<>(terminated);
        isRequestPending = false;
        lastFailure = "";
    }

    /** The store has not answered; what was to be written may have been, or may still be. */
    void onRequestFailed(String reason) {
        lastRecord = null;
        isRequestPending = false;
        lastFailure = reason;
    }

    /** Reads the record unless that was done a moment ago. */
    void readRecordIfDue(long nowNanos, List<FormationOutput> outputs) {
        if (isRecordKept() && !isRequestPending && nowNanos - lastRequestNanos >= READ_INTERVAL_NANOS) {
            markRequestSent(nowNanos);
            outputs.add(new FormationOutput.ReadRecord());
        }
    }

    /** Has the store name the cluster {@code clusterId} of {@code founder}, unless an answer is still missing. */
    void replaceRecord(long nowNanos, long clusterId, NodeId founder, List<FormationOutput> outputs) {
        if (lastRecord != null && !isRequestPending) {
            markRequestSent(nowNanos);
            ownClusterIds.add(clusterId);
            List<NodeId> formerMembers =
                    isUnjoinedFirstCluster(lastRecord) ? List.of() : List.copyOf(lastRecord.voters());
            outputs.add(new FormationOutput.WriteRecord(
                    lastRecord.next(clusterId, new TreeSet<>(List.of(founder)), formerMembers)));
        }
    }

    /**
     * Whether this names a first cluster that never had a member beside its founder: then it does not tell how many
     * votes are enough.
     */
    private static boolean isUnjoinedFirstCluster(ClusterRecord record) {
        return record.voters().size() <= 1 && record.out().isEmpty();
    }

    private void markRequestSent(long nowNanos) {
        isRequestPending = true;
        lastRequestNanos = nowNanos;
    }

    /** This is what is seen now. */
    void updateGoneVoters(long nowNanos, FormationView view, ContactSource source) {
        ClusterRecord record = lastRecord;
        if (record == null) {
            return;
        }
        if (isOwnAttempt(record)) {
            possiblyLiveVoters = Collections.emptySortedSet();
            isReplaceableImmediately = true;
            return;
        }
        Predicate<NodeId> isGone = node -> terminatedNodes.contains(node) || view.hasDifferentNodeAtAddressOf(node);
        possiblyLiveVoters = new TreeSet<>(record.voters());
        possiblyLiveVoters.removeIf(isGone);
        isReplaceableImmediately =
                record.voters().isEmpty() && record.out().stream().allMatch(isGone);
        if (source instanceof ContactSource.Dns && view.hasLookupResult()) {
            possiblyLiveVoters.removeIf(node -> !view.contacts().contains(node.contactPoint()));
        }
        boolean isHalfGoneNow = 2 * possiblyLiveVoters.size() <= record.voters().size();
        // An earlier run may still be seen at the address of a voter that is new.
        if (isHalfGoneNow && (!isHalfGone || record.revision() != lastRevision)) {
            halfGoneSinceNanos = nowNanos;
        }
        lastRevision = record.revision();
        isHalfGone = isHalfGoneNow;
    }

    /** Whether another cluster may take its place now; always so without a store. */
    boolean isReplaceable(long nowNanos) {
        if (!isRecordKept()) {
            return true;
        }
        boolean haveLeasesEnded =
                isHalfGone && maxLeaseDuration != null && nowNanos - halfGoneSinceNanos >= maxLeaseDuration.toNanos();
        return lastRecord != null && (isReplaceableImmediately || haveLeasesEnded);
    }

    /** Whether the store names a cluster that this node wanted to form: then nobody else can. */
    boolean isOwnAttempt() {
        return lastRecord != null && isOwnAttempt(lastRecord);
    }

    private boolean isOwnAttempt(ClusterRecord record) {
        return ownClusterIds.contains(record.clusterId());
    }

    /** Whether the store names this cluster. */
    boolean isRecordedCluster(long clusterId) {
        return lastRecord != null && lastRecord.clusterId() == clusterId;
    }

    /** Whether it is known that the store names another cluster, which is not free. */
    boolean isHeldByOtherCluster(long nowNanos) {
        return lastRecord != null && !isReplaceable(nowNanos);
    }

    /** How many must vote: {@code initialNodes}, or half of the voters if these are fewer, as the store lets only one cluster be formed. */
    int quorumSize(int initialNodes) {
        return previousVoterCount == 0 ? initialNodes : Math.min(initialNodes, (previousVoterCount + 1) / 2);
    }

    /** What this node waits for, as a sentence for people; null if nothing. */
    @Nullable
    String findBlockingReason(long nowNanos) {
        if (isReplaceable(nowNanos)) {
            return null;
        }
        ClusterRecord record = lastRecord;
        if (record == null) {
            return "is waiting to read the cluster record from the store, to check whether its cluster is "
                    + "still running" + (lastFailure.isEmpty() ? "" : ": " + lastFailure);
        }
        return "is waiting for cluster " + Long.toHexString(record.clusterId())
                + ", which is recorded in the store: of its " + record.voters().size() + " members, ["
                + FormationAttempt.formatAddresses(List.copyOf(possiblyLiveVoters))
                + "] may still be running; start them, or declare them permanently gone with: ./muster ctl "
                + "cluster without";
    }
}
