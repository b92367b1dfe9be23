package dev.muster.membership;

/**
 * A change to one member, as seen by this node. Subscribe with {@link Membership#subscribe}.
 *
 * <p>The events of one member arrive in lifecycle order: the first is {@link Joined} and the last is {@link Removed}.
 * {@link Suspected}, {@link Trusted}, {@link LinkDown} and {@link LinkUp} are published only when the SWIM failure
 * detector is in use.
 */
public sealed interface MembershipEvent {
    /** Returns the member that this event is about. */
    NodeId node();

    /** The cluster has accepted the node. This is the first event for every member. */
    record Joined(NodeId node) implements MembershipEvent {}

    /** The node has become a full member and may host entities. */
    record Up(NodeId node) implements MembershipEvent {}

    /**
     * At least one failure detector in the cluster cannot reach the node. The node is still a member and may become
     * {@link Reachable} again.
     */
    record Unreachable(NodeId node) implements MembershipEvent {}

    /** A node that was {@link Unreachable} is reachable again. */
    record Reachable(NodeId node) implements MembershipEvent {}

    /** The node has started to leave the cluster gracefully. */
    record Leaving(NodeId node) implements MembershipEvent {}

    /** The cluster has downed the node, that is, decided to expel it. This is irreversible. */
    record Downed(NodeId node) implements MembershipEvent {}

    /**
     * The node is no longer a member and can never rejoin. A process that restarts at the same address is a new node
     * with a different uid.
     */
    record Removed(NodeId node) implements MembershipEvent {}

    /**
     * The node missed a probe and is suspected of having failed, but can still refute the suspicion (SWIM section 4.2).
     * The suspicion ends with {@link Trusted}, {@link Unreachable} or {@link Removed}.
     */
    record Suspected(NodeId node) implements MembershipEvent {}

    /** The suspicion against the node was lifted before the node was reported as unreachable. */
    record Trusted(NodeId node) implements MembershipEvent {}

    /**
     * The node does not answer this node's direct probes, but does answer those of other nodes. This state ends with
     * {@link LinkUp} or {@link Removed}.
     */
    record LinkDown(NodeId node) implements MembershipEvent {}

    /** The node answers this node's direct probes again after a {@link LinkDown}. */
    record LinkUp(NodeId node) implements MembershipEvent {}
}
