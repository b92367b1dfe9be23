package dev.muster.membership.resolver;

import dev.muster.membership.nodelease.LeaseMessage.Claim.Kind;

/**
 * The reasons for which a node claims a member, and how each is treated. If several apply to a member, the first whose
 * conditions are met gives the claim its kind. docs/internals/split-brain.md has the same table.
 */
enum DowningReason {
    /** This node has decided to down the member, whose lease has expired. */
    DECIDED(Kind.FENCED, Late.CLAIMS, Turn.IGNORES),
    /** A supervisor or a file lock has reported the exit. */
    EXIT_REPORTED(Kind.EXIT_REPORTED, Late.CLAIMS, Turn.WAITS),
    /** The member's port has refused a direct connection. */
    PORT_REFUSED(Kind.DEAD, Late.CLAIMS, Turn.WAITS),
    /** The strategy has chosen the member, and the set of unreachable members is stable. */
    UNREACHABLE(Kind.UNREACHABLE, Late.HOLDS_BACK, Turn.WAITS),
    /** The voters have accepted a hint and agreed to an eviction. Another kind of claim would lose their votes. */
    EVICTED_ON_A_HINT(Kind.DEAD, Late.CLAIMS, Turn.WAITS),
    /** The record, or a member that has been removed, has already excluded the member. */
    INHERITED(Kind.UNREACHABLE, Late.CLAIMS, Turn.WAITS),
    /** The member has long had no lease, while this node had one. */
    LEASELESS(Kind.UNREACHABLE, Late.HOLDS_BACK, Turn.WAITS),
    /** There is a hint of an exit, and renewals have stopped. This row ranks low, because voters may reject it. */
    PRESUMED_DEAD(Kind.DEAD, Late.HOLDS_BACK, Turn.WAITS),
    /** This node has evicted the member from the record, or may have. */
    EVICTED(Kind.UNREACHABLE, Late.CLAIMS, Turn.IGNORES);

    /** What a node does while it is late itself, and so cannot trust its view of who is silent. */
    enum Late {
        CLAIMS,
        HOLDS_BACK
    }

    /** Whether a node leaves the claim to the members before it for a while. */
    enum Turn {
        WAITS,
        IGNORES
    }

    final Kind kind;
    final Late late;
    final Turn turn;

    DowningReason(Kind kind, Late late, Turn turn) {
        this.kind = kind;
        this.late = late;
        this.turn = turn;
    }
}
