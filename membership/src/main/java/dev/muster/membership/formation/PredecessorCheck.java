package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a node from joining while its <i>predecessor</i>, an earlier node at the same address, is still a member.
 *
 * <p>Pekko downs the predecessor as soon as it receives such a join, without a quorum and without waiting for a lease.
 * A cloned machine could thus remove a living member, and restarts could turn a minority into the whole cluster. The
 * joiner therefore asks the members first, and waits until they have downed the predecessor themselves. If it can prove
 * the predecessor's exit, it sends them the proof. This class implements both sides.
 */
final class PredecessorCheck {
    /** Up to this cluster size, Pekko writes each shard allocation, to a majority plus three, on every member. */
    private static final int MAX_FULLY_REPLICATED_MEMBERS = 8;

    private static final long QUERY_INTERVAL_NANOS = Duration.ofMillis(200).toNanos();

    private final NodeId self;
    private final FormationView view;
    private final SortedSet<NodeId> exitedMembers = new TreeSet<>();
    /** Members with different views can name different predecessors. Each is checked only once. */
    private final SortedSet<NodeId> checkedPredecessors = new TreeSet<>();

    private final SortedSet<NodeId> exitedPredecessors = new TreeSet<>();
    private boolean isEnabled;
    private long admittingClusterId;
    private @Nullable NodeId predecessor;
    private long nextQueryNanos;

    PredecessorCheck(NodeId self, FormationView view, long nowNanos) {
        this.self = self;
        this.view = view;
        this.nextQueryNanos = nowNanos;
    }

    void enable() {
        isEnabled = true;
    }

    /** Returns whether this node, once it is a member, has joiners ask it first. */
    boolean isEnabled() {
        return isEnabled;
    }

    // The joiner's side

    /** Returns whether this node may join the cluster now, and otherwise asks its members if that is due. */
    boolean checkOrAsk(long nowNanos, long clusterId, List<FormationOutput> outputs) {
        List<NodeId> members = view.joinNodesOf(clusterId).stream()
                .filter(view::checksAddresses)
                .toList();
        if (members.isEmpty() || admittingClusterId == clusterId) {
            predecessor = null;
            return true;
        }
        if (nowNanos - nextQueryNanos >= 0) {
            nextQueryNanos = nowNanos + QUERY_INTERVAL_NANOS;
            for (NodeId member : members) {
                for (NodeId exited : exitedPredecessors) {
                    outputs.add(new FormationOutput.Send(member, new FormationMessage.ExitProof(clusterId, exited)));
                }
                outputs.add(new FormationOutput.Send(member, new FormationMessage.AddressQuery(clusterId)));
            }
        }
        return false;
    }

    void onReply(FormationMessage.AddressReply reply, List<FormationOutput> outputs) {
        if (reply.holder().equals(self)) {
            admittingClusterId = reply.attemptId();
        } else {
            predecessor = reply.holder();
            if (checkedPredecessors.add(reply.holder())) {
                outputs.add(new FormationOutput.CheckPredecessor(reply.holder()));
            }
        }
    }

    void onPredecessorExited(long nowNanos, NodeId node) {
        if (exitedPredecessors.add(node)) {
            nextQueryNanos = nowNanos;
        }
    }

    /** Returns the member for whose removal this node is waiting, if any. */
    Optional<NodeId> predecessor() {
        return Optional.ofNullable(predecessor);
    }

    // The member's side

    void onExitProof(NodeId node, SortedSet<NodeId> members, List<FormationOutput> outputs) {
        exitedMembers.retainAll(members);
        if (members.contains(node) && !node.equals(self)) {
            exitedMembers.add(node);
            outputs.add(new FormationOutput.ReportExit(node));
        }
    }

    /**
     * Returns the member that keeps {@code joiner} from joining, or the joiner if there is none.
     *
     * <p>Survivors without a cluster record cannot evict a dead half or majority. They leave the removal to Pekko if
     * the exit is proved and no shard allocation can be lost.
     */
    NodeId findAddressHolder(NodeId joiner, SortedSet<NodeId> members, boolean hasStore) {
        boolean mayPekkoRemove = !hasStore && members.size() <= MAX_FULLY_REPLICATED_MEMBERS;
        return members.stream()
                .filter(member -> member.contactPoint().equals(joiner.contactPoint()))
                .filter(member -> !(mayPekkoRemove && exitedMembers.contains(member)))
                .findFirst()
                .orElse(joiner);
    }
}
