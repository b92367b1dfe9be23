package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.RecordChallenge;
import dev.muster.membership.record.RecordFlags;
import dev.muster.membership.record.VoterEvidence;
import dev.muster.membership.rules.FormationRule;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the cluster in the store's {@link ClusterRecord} for a node that belongs to no cluster, and decides when a new
 * cluster may replace it.
 *
 * <p>The recorded cluster may be replaced if it does not answer a {@link RecordChallenge}. If all of its voters have
 * left or are proven to have exited, it is enough to wait for the leases of former members to expire.
 *
 * <p>The oldest releases do not answer challenges, so their silence is not enough. At least half of such a cluster's
 * voters must also appear to be gone: another node has the address, the address is local and its port is closed, or DNS
 * discovery no longer returns it.
 */
final class RecordedClusterTracker {
    static final String FULL_STOP = "The upgrade to this release needs a full stop: stop all old nodes first";

    private static final long READ_INTERVAL_NANOS = 1_000_000_000L;

    private final @Nullable Duration maxLeaseDuration;
    private final RecordChallenge challenge;
    private final FormationContext context;
    private final SortedSet<NodeId> exitedVoters = new TreeSet<>();
    private @Nullable ClusterRecord lastRecord;
    private VoterEvidence evidence = VoterEvidence.ofExited(Collections.emptySortedSet());
    private SortedSet<NodeId> possiblyLiveVoters = Collections.emptySortedSet();
    private boolean isReplaceableImmediately;
    private int previousVoterCount;
    private final Set<Long> ownClusterIds = new HashSet<>();
    private boolean isRequestPending;
    private long lastRequestNanos;
    private boolean isChallengeConclusive;
    private boolean haveAllExited;
    private boolean showsLife;
    private boolean usesStoreDiscovery;

    private long allExitedSinceNanos;
    private boolean isRecordCopied;
    private long lastRevision;
    private long lastClusterId;
    private String lastFailure = "";

    RecordedClusterTracker(FormationContext context) {
        this.context = context;
        this.maxLeaseDuration = context.disables(FormationRule.STORE) ? null : context.maxLeaseDuration();
        this.challenge =
                new RecordChallenge(context.self(), maxLeaseDuration == null ? Duration.ZERO : maxLeaseDuration);
        this.lastRequestNanos = context.startNanos() - READ_INTERVAL_NANOS;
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

    void onRecordReceived(long nowNanos, ClusterRecord record, VoterEvidence nextEvidence) {
        lastRecord = record;
        lastClusterId = record.clusterId();
        if (nextEvidence.hasRecordExpired() || !(isOwnAttempt() || isUnjoinedFirstCluster(record))) {
            int minCount = context.disables(FormationRule.RESTART_ANY_SIZE) ? 0 : 1;
            previousVoterCount = Math.max(minCount, record.voters().size());
        }
        evidence = nextEvidence;
        exitedVoters.addAll(evidence.exited());
        exitedVoters.retainAll(record.voters());
        challenge.onRecord(nowNanos, record);
        lastRequestNanos = nowNanos; // Slow reads must leave a gap for a write.
        isRequestPending = false;
        lastFailure = "";
    }

    /** Handles another node's proof that {@code node} has exited. */
    void onExitProved(NodeId node) {
        if (lastRecord != null && lastRecord.voters().contains(node)) {
            exitedVoters.add(node);
        }
    }

    /** Returns this node's own proofs for its peers. */
    List<FormationMessage> exitProofs() {
        ClusterRecord record = lastRecord;
        return record == null || record.clusterId() == 0 || record.voters().isEmpty()
                ? List.of()
                : evidence.exited().stream()
                        .<FormationMessage>map(node -> new FormationMessage.ExitProof(record.clusterId(), node))
                        .toList();
    }

    /**
     * Handles a failed request. The record is unknown afterward, because a failed write may have been applied or may
     * still be applied.
     */
    void onRequestFailed(String reason) {
        lastRecord = null;
        challenge.restart();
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

    /** Writes a challenge if one is needed and due. */
    void challengeIfDue(long nowNanos, List<FormationOutput> outputs) {
        if (hasRecord() && !isRequestPending && isChallengeConclusive && !haveAllExited && !isReplaceableImmediately) {
            challenge.nextWrite(nowNanos).ifPresent(next -> {
                markRequestSent(nowNanos);
                outputs.add(new FormationOutput.WriteRecord(next));
            });
        }
    }

    /** Returns whether this node is waiting out a challenge of a cluster that has never answered one. */
    boolean isAwaitingFirstAnswer() {
        return challenge.isPending() && !challenge.wasAnswered();
    }

    /**
     * Requests that the record be replaced with the new cluster of {@code founder}. Does nothing if the current record
     * is unknown or another request is pending.
     */
    void replaceRecord(long nowNanos, long clusterId, NodeId founder, List<FormationOutput> outputs) {
        if (lastRecord != null && !isRequestPending) {
            markRequestSent(nowNanos);
            ownClusterIds.add(clusterId);
            outputs.add(new FormationOutput.WriteRecord(RecordFlags.clear(
                    lastRecord.next(clusterId, new TreeSet<>(List.of(founder)), membersToRemember(lastRecord)))));
        }
    }

    /** Even if all voters have left, one of them stays in the record, to show that this is not the first cluster. */
    private static List<NodeId> membersToRemember(ClusterRecord record) {
        if (isUnjoinedFirstCluster(record)) {
            return List.of();
        }
        List<NodeId> former = record.out();
        return record.voters().isEmpty() ? List.of(former.get(former.size() - 1)) : List.copyOf(record.voters());
    }

    /**
     * Returns whether the record describes a first cluster that never had a member other than its founder. The size of
     * such a cluster must not lower the quorum for the next one.
     */
    private static boolean isUnjoinedFirstCluster(ClusterRecord record) {
        return record.voters().size() + record.out().size() <= 1;
    }

    private void markRequestSent(long nowNanos) {
        isRequestPending = true;
        lastRequestNanos = nowNanos;
    }

    /** Recomputes which recorded voters are gone, and whether an unanswered challenge would be conclusive. */
    void updateGoneVoters(long nowNanos, FormationView view, Strangers strangers, ContactSource source) {
        usesStoreDiscovery = source instanceof ContactSource.Store;
        ClusterRecord record = lastRecord;
        if (record == null) {
            return;
        }
        if (isOwnAttempt()) {
            possiblyLiveVoters = Collections.emptySortedSet();
            isReplaceableImmediately = true;
            return;
        }
        showsLife = evidence.showsLife();
        isRecordCopied = !record.voters().isEmpty() && strangers.hasReportedMemberOf(record.clusterId());
        if (showsLife || isRecordCopied) {
            challenge.restart();
        }
        isReplaceableImmediately =
                record.voters().isEmpty() && evidence.exited().containsAll(record.out());
        possiblyLiveVoters = new TreeSet<>(record.voters());
        possiblyLiveVoters.removeIf(node -> exitedVoters.contains(node)
                || evidence.refusing().contains(node)
                || view.hasDifferentNodeAtAddressOf(node));
        if (source instanceof ContactSource.Dns && view.hasLookupResult()) {
            possiblyLiveVoters.removeIf(node -> !view.contacts().contains(node.contactPoint()));
        }
        boolean doesHalfAppearGone =
                2 * possiblyLiveVoters.size() <= record.voters().size();
        isChallengeConclusive = RecordFlags.isAnswering(record) || doesHalfAppearGone;
        boolean haveAllExitedNow = exitedVoters.containsAll(record.voters())
                || (doesHalfAppearGone && context.disables(FormationRule.CHALLENGE));
        if (haveAllExitedNow && (!haveAllExited || record.revision() != lastRevision)) {
            allExitedSinceNanos = nowNanos;
        }
        lastRevision = record.revision();
        haveAllExited = haveAllExitedNow;
    }

    /** Returns whether a new cluster may replace the recorded one now. This is always true if no record is kept. */
    boolean isReplaceable(long nowNanos) {
        if (!isRecordKept()) {
            return true;
        }
        boolean haveLeasesEnded = haveAllExited
                && maxLeaseDuration != null
                && nowNanos - allExitedSinceNanos >= maxLeaseDuration.toNanos();
        return lastRecord != null
                && !isRecordCopied
                && (isReplaceableImmediately || haveLeasesEnded || (isChallengeConclusive && challenge.hasSucceeded()));
    }

    /**
     * Returns whether the record holds one of this node's own attempts, in which case no other node can form a cluster.
     */
    boolean isOwnAttempt() {
        return lastRecord != null && ownClusterIds.contains(lastRecord.clusterId());
    }

    /** Returns whether the cluster is the one that this node last found in the record, or no record is kept. */
    boolean mayBeRecorded(long clusterId) {
        return !isRecordKept() || lastClusterId == clusterId;
    }

    /** Returns whether this node uses a cluster record, if only through other members. */
    boolean isRecordNeeded() {
        return maxLeaseDuration != null;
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
     * voters (rounded up) if that is less, or one if they have all left. The lower number is safe because the store
     * lets only one cluster form.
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
        return "is waiting for cluster " + Long.toHexString(record.clusterId()) + ", which is recorded in the store: "
                + describeCluster(record);
    }

    private String describeCluster(ClusterRecord record) {
        String voters = "[" + FormationAttempt.formatAddresses(List.copyOf(record.voters())) + "]";
        if (isRecordCopied) {
            return "it is running, but on another store, of which this node's is a copy. Connect this node to that "
                    + "store. To run a separate cluster on the copy, keep it from reaching that one, for example with "
                    + "its own certificate authority";
        } else if (haveAllExited) {
            return "its members have stopped, and their leases are about to expire";
        } else if (challenge.wasAnswered() && RecordFlags.isOfEarlierRelease(record)) {
            return "it is running an earlier release of Muster at " + voters + ". " + FULL_STOP;
        } else if (showsLife && RecordFlags.isOfEarlierRelease(record)) {
            return "it appears to be running an earlier release of Muster at " + voters + ". " + FULL_STOP
                    + ". If it has crashed, close other programs that use the store and start again, or run: ./muster ctl cluster without";
        } else if ((challenge.wasAnswered() || showsLife) && usesStoreDiscovery) {
            return "it is running at " + voters + ", and this node joins it as soon as one of those members answers. "
                    + "If this lasts, check that they and this node reach each other at their muster.host addresses, "
                    + "and have the same TLS settings. In a container with mapped ports, muster.host is the address outside, and muster.bind-host the one inside";
        } else if (challenge.wasAnswered() || showsLife) {
            return "it is running at " + voters + ", possibly on another host or in another container. To join it, "
                    + "set muster.discovery.method to store on all nodes, or set muster.host and muster.seeds, and "
                    + "check that they reach each other. Otherwise, this node starts when that cluster has stopped";
        } else if (isChallengeConclusive) {
            return "its members " + voters + " may still be running, and are replaced if they do not answer a "
                    + "challenge in the store";
        }
        return "of its " + record.voters().size() + " members, ["
                + FormationAttempt.formatAddresses(List.copyOf(possiblyLiveVoters))
                + "] may still be running an earlier release of Muster. " + FULL_STOP
                + ". If they have stopped, start this release at their addresses, or declare them permanently gone with: ./muster ctl cluster without";
    }
}
