package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import java.util.List;
import java.util.SortedSet;

/**
 * Lets a cluster stand once it is in the store's record. The record is written by compare-and-set and holds one
 * cluster, so a recorded cluster needs no probation and never yields to another.
 */
final class RecordArbiter implements Arbiter {
    private final FormationContext context;
    private final FormationView view;
    private final RecordedClusterTracker tracker;
    private boolean isClusterRecorded;

    RecordArbiter(FormationContext context, FormationView view, RecordedClusterTracker tracker) {
        this.context = context;
        this.view = view;
        this.tracker = tracker;
    }

    void onClusterRecorded() {
        isClusterRecorded = true;
    }

    /** Returns whether this node's cluster has a record, even if only other members can reach it. */
    boolean isAvailable() {
        return tracker.isRecordKept() || isClusterRecorded;
    }

    boolean isInOwnRecord(long clusterId) {
        return context.storeId() != 0
                && tracker.isRecordKept()
                && (isClusterRecorded || tracker.isRecordedCluster(clusterId));
    }

    /** Returns whether this node or a peer has found the cluster in its store's record. */
    boolean isRecorded(long clusterId) {
        return isInOwnRecord(clusterId)
                || view.findRecordedPeer(id -> id == clusterId).isPresent();
    }

    /**
     * Writes the new cluster to the record. A write that got no reply may still have been applied, so the attempt is
     * accepted when the record contains its unique id, however the write ended.
     */
    @Override
    public Ruling ruleOnAttempt(long nowNanos, FormationAttempt attempt, List<FormationOutput> outputs) {
        if (tracker.isRecordedCluster(attempt.id())) {
            return Ruling.ACCEPTED;
        } else if (nowNanos - attempt.startNanos()
                >= 2 * context.settings().attemptTimeout().toNanos()) {
            return Ruling.rejected("timed out writing the new cluster to the cluster record in the store");
        } else if (tracker.isHeldByOtherCluster(nowNanos)) {
            return Ruling.rejected("the cluster record in the store now belongs to another cluster");
        }
        tracker.replaceRecord(nowNanos, attempt.id(), context.self(), outputs);
        tracker.readRecordIfDue(nowNanos, outputs);
        return Ruling.PENDING;
    }

    /** Only a confirmed cluster admits other nodes than the voters, which may have died. */
    @Override
    public Ruling ruleOnFounder(boolean isOverdue, int memberCount, int quorumSize) {
        return isOverdue || memberCount >= quorumSize ? Ruling.ACCEPTED : Ruling.PENDING;
    }

    @Override
    public Ruling ruleOnOverdueInvitee(NodeId founder) {
        return Ruling.ACCEPTED;
    }

    @Override
    public Ruling ruleOnLateMember() {
        return Ruling.ACCEPTED;
    }

    @Override
    public Ruling ruleOnMember(long nowNanos, long clusterId, SortedSet<NodeId> members) {
        return Ruling.ACCEPTED;
    }
}
