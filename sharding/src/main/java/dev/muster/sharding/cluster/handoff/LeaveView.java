package dev.muster.sharding.cluster.handoff;

import dev.muster.membership.NodeId;
import dev.muster.membership.wire.Pure;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * An immutable view of a {@link NodeLeave}, with the rules that routing consults from any thread.
 *
 * @param handedOff the types whose shards this node gives to other hosts
 * @param closed the types of which no shard starts on this node anymore
 * @param leavers the other members that have announced their leave
 * @param isCuttingOff whether finishing has taken so long that outboxes and members that stay have to wait for the
 *     next host
 */
@Pure
public record LeaveView(
        NodeLeave.Phase phase,
        Set<String> handedOff,
        Set<String> closed,
        Map<NodeId, LeaveStatus> leavers,
        boolean isCuttingOff) {
    /** The kinds of request that a leaving node tells apart when they are sent. */
    public enum Origin {
        /** What a handler, a lifecycle callback or a blocking call sends, and a tell that was accepted earlier. */
        ACCEPTED_WORK,
        APPLICATION_TELL,
        APPLICATION_ASK,
        /** An outbox message or a query about one. It is not lost, but requests may be queued behind its outbox. */
        STORED_MESSAGE,
        POLL
    }

    public boolean isLeaving() {
        return phase != NodeLeave.Phase.STAYING;
    }

    public boolean hasReached(NodeLeave.Phase step) {
        return phase.compareTo(step) >= 0;
    }

    /**
     * Returns whether this node still sends a request.
     *
     * @param hosts the other members that host the recipient's type
     */
    public boolean admits(Origin origin, Collection<NodeId> hosts) {
        return switch (origin) {
            case ACCEPTED_WORK -> !hasReached(NodeLeave.Phase.LEFT) || hasStayingHost(hosts);
            case APPLICATION_TELL -> !hasReached(NodeLeave.Phase.DRAINING);
            case APPLICATION_ASK -> !hasReached(NodeLeave.Phase.DRAINING) || hasStayingHost(hosts);
            case STORED_MESSAGE -> !isCuttingOff || hasStayingHost(hosts);
            case POLL -> !hasReached(NodeLeave.Phase.FINISHING) || hasStayingHost(hosts);
        };
    }

    /**
     * Returns the other hosts that count for {@link #admits}. For a type that this node keeps, there are none, even if one
     * has joined since. Otherwise the application's asks would start the shards here again and again.
     */
    public Collection<NodeId> replacements(String typeName, boolean isHostedHere, Collection<NodeId> hosts) {
        return isHostedHere && keeps(typeName) ? List.of() : hosts;
    }

    /**
     * Returns whether a shard that stops here may start elsewhere at once. A rebalance can move one of a kept type too,
     * even to a host that is leaving.
     */
    public boolean mayStartElsewhere(String typeName, Collection<NodeId> hosts) {
        return hasNextOwner(typeName, hosts) || hosts.stream().anyMatch(this::takesWork);
    }

    public boolean hasStayingHost(Collection<NodeId> hosts) {
        return !leavers.keySet().containsAll(hosts);
    }

    /** Returns those of a type's other hosts that stay, or that serve it until the other leavers are done. */
    public List<NodeId> successors(String typeName, Collection<NodeId> hosts) {
        return hosts.stream()
                .filter(host -> {
                    LeaveStatus status = leavers.get(host);
                    return status == null
                            || (status.takesWork() && !status.handedOff().containsKey(typeName));
                })
                .toList();
    }

    /** Returns whether a shard that stops on this node moves. Otherwise its entities have to finish their queues. */
    public boolean hasNextOwner(String typeName, Collection<NodeId> hosts) {
        return handedOff.contains(typeName)
                ? !successors(typeName, hosts).isEmpty()
                : !hasReached(NodeLeave.Phase.FINISHING);
    }

    /** Returns whether shards of a type that this node hosts can still be placed here. */
    public boolean keeps(String typeName) {
        return !handedOff.contains(typeName) && !closed.contains(typeName);
    }

    /** Returns whether a member passes on the requests that are handed back to it. */
    public boolean takesWork(NodeId member) {
        LeaveStatus status = leavers.get(member);
        return status == null || status.takesWork();
    }

    /** Returns whether a member hosts nothing anymore, and takes no requests back. */
    public boolean hasClosed(NodeId member) {
        LeaveStatus status = leavers.get(member);
        return status != null && status.stage() == LeaveStatus.Stage.CLOSED;
    }

    /** Returns whether a shard that starts now serves everybody, and activates entities for their stored work. */
    public boolean opensShards(String typeName) {
        return !hasReached(NodeLeave.Phase.FINISHING) && !closed.contains(typeName);
    }

    /**
     * Returns whether a shard that was not {@linkplain #opensShards opened} serves a sender. A member that stays holds
     * its requests for the next host instead, or its load could prevent the stop.
     *
     * @param awaitsSenders whether requests to the shard are held until another node has delivered earlier ones. That
     *     node has to be served, because the leave waits for the held requests
     */
    public boolean reopensShardsFor(String typeName, NodeId sender, NodeId self, boolean awaitsSenders) {
        return !closed.contains(typeName) && (awaitsSenders || sender.equals(self) || leavers.containsKey(sender));
    }
}
