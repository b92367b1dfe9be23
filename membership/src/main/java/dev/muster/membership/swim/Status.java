package dev.muster.membership.swim;

import java.util.List;

/**
 * The liveness of a node according to the SWIM failure detector. This is separate from its membership status in the
 * cluster.
 *
 * <p>The constants are declared in order of precedence: at equal incarnations, a later one overrides an earlier one.
 * {@link #LEFT} and {@link #REMOVED} override the others at any incarnation.
 */
public enum Status {
    /** The node is not suspected: it responds to probes, or has been reported as alive. */
    ALIVE(0),
    /**
     * The node failed to respond to a probe. It becomes {@link #UNREACHABLE} unless it refutes the suspicion in time
     * (SWIM section 4.2).
     */
    SUSPECT(1),
    /**
     * The node did not refute a suspicion in time. This is reversible: it becomes {@link #ALIVE} again when it raises
     * its incarnation.
     */
    UNREACHABLE(2),
    /** The node left the cluster gracefully. This is final; a restarted process is a new node. */
    LEFT(3),
    /**
     * The cluster removed the node, or another process now listens at its address. This is final; a restarted process
     * is a new node.
     */
    REMOVED(4);

    private static final List<Status> BY_CODE = List.of(values());

    private final int code;

    Status(int code) {
        this.code = code;
    }

    /** Returns the code of this status in the wire format. */
    int code() {
        return code;
    }

    /** Returns the status for a wire code from 0 to {@link #maxCode()}. */
    static Status fromCode(int code) {
        return BY_CODE.get(code);
    }

    static int maxCode() {
        return BY_CODE.size() - 1;
    }

    /** Returns whether this is {@link #LEFT} or {@link #REMOVED}, after which the node can never be a member again. */
    public boolean isFinal() {
        return this == LEFT || this == REMOVED;
    }
}
