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
 * Tracks the cluster in the store's {@link ClusterRecord} for a node that belongs to no cluster, and decides when a new
 * cluster may replace it.
 *
 * <p>The recorded cluster may be replaced once at least half of its voters are gone and the leases of the rest have had
 * time to expire. The remaining voters are not a majority, so they can keep acting only by removing the others from the
 * record. Both that removal and the replacement are compare-and-set writes, so only one of them can succeed.
 *
 * <p>A voter is gone if a different node is running at its address, if it ran on this machine and its port is closed,
 * or if DNS discovery, which must list all running nodes, no longer returns its address. A voter that merely does not
 * respond is never considered gone.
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

    /**
     * Creates a tracker. {@code maxLeaseDuration} is how long a member may keep acting after it loses contact with the
     * others, or null if no store keeps a cluster record.
     */
    RecordedClusterTracker(@Nullable Duration maxLeaseDuration, long nowNanos) {
        this.maxLeaseDuration = maxLeaseDuration;
        this.lastRequestNanos = nowNanos - READ_INTERVAL_NANOS;
    }

    /**
     * Returns whether a store keeps a cluster record. This is assumed until the store reports that it cannot hold one.
     */
    boolean isRecordKept() {
        return maxLeaseDuration != null && !ClusterRecord.UNKEPT.equals(lastRecord);
    }

    /**
     * Returns whether the latest request returned a record, in which case the store ensures that only one cluster is
     * formed.
     */
    boolean hasRecord() {
        return lastRecord != null && isRecordKept();
    }

    /**
     * Handles a record returned by the store. {@code terminated} contains the nodes in the record that ran on this
     * machine and whose ports are now closed.
     */
    void onRecordReceived(ClusterRecord record, SortedSet<NodeId> terminated) {
        lastRecord = record;
        previousVoterCount = isOwnAttempt(record) || isUnjoinedFirstCluster(record)
                ? previousVoterCount
                : record.voters().size();
        terminatedNodes = new TreeSet<>(terminated);
        isRequestPending = false;
        lastFailure = "";
    }

    /**
     * Handles a failed request. The record is unknown afterward, because a failed write may have been applied or may
     * still be applied.
     */
    void onRequestFailed(String reason) {
        lastRecord = null;
        isRequestPending = false;
        lastFailure = reason;
    }

    /** Requests a read of the record, at most once per second and only if no other request is pending. */
    void readRecordIfDue(long nowNanos, List<FormationOutput> outputs) {
        if (isRecordKept() && !isRequestPending && nowNanos - lastRequestNanos >= READ_INTERVAL_NANOS) {
            markRequestSent(nowNanos);
            outputs.add(new FormationOutput.ReadRecord());
        }
    }

    /**
     * Requests that the record be replaced with the new cluster of {@code founder}. Does nothing if the current record
     * is unknown or another request is pending.
     */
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
     * Returns whether the record describes a first cluster that never had a member other than its founder. The size of
     * such a cluster must not lower the quorum for the next one.
     */
    private static boolean isUnjoinedFirstCluster(ClusterRecord record) {
        return record.voters().size() <= 1 && record.out().isEmpty();
    }

    private void markRequestSent(long nowNanos) {
        isRequestPending = true;
        lastRequestNanos = nowNanos;
    }

    /** Recomputes which recorded voters are gone, and since when at least half of them have been. */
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
        // Restart the wait for each new revision: the different node that is visible at a new voter's address may be an
        // earlier one, which does not prove that the voter is gone.
        if (isHalfGoneNow && (!isHalfGone || record.revision() != lastRevision)) {
            halfGoneSinceNanos = nowNanos;
        }
        lastRevision = record.revision();
        isHalfGone = isHalfGoneNow;
    }

    /** Returns whether a new cluster may replace the recorded one now. This is always true if no record is kept. */
    boolean isReplaceable(long nowNanos) {
        if (!isRecordKept()) {
            return true;
        }
        boolean haveLeasesEnded =
                isHalfGone && maxLeaseDuration != null && nowNanos - halfGoneSinceNanos >= maxLeaseDuration.toNanos();
        return lastRecord != null && (isReplaceableImmediately || haveLeasesEnded);
    }

    /**
     * Returns whether the record holds one of this node's own attempts, in which case no other node can form a cluster.
     */
    boolean isOwnAttempt() {
        return lastRecord != null && isOwnAttempt(lastRecord);
    }

    private boolean isOwnAttempt(ClusterRecord record) {
        return ownClusterIds.contains(record.clusterId());
    }

    boolean isRecordedCluster(long clusterId) {
        return lastRecord != null && lastRecord.clusterId() == clusterId;
    }

    /** Returns whether the record is known and holds a cluster that may not be replaced yet. */
    boolean isHeldByOtherCluster(long nowNanos) {
        return lastRecord != null && !isReplaceable(nowNanos);
    }

    /**
     * Returns the number of votes needed for a new cluster: {@code initialNodes}, or half of the previous cluster's
     * voters (rounded up) if that is less. The lower number is safe because the store lets only one cluster form.
     */
    int quorumSize(int initialNodes) {
        return previousVoterCount == 0 ? initialNodes : Math.min(initialNodes, (previousVoterCount + 1) / 2);
    }

    /** Returns the human-readable reason why the record prevents forming a cluster, or null if it does not. */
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
