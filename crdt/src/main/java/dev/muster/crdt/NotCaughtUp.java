package dev.muster.crdt;

import dev.muster.membership.marker.Internal;

/**
 * Thrown when this node could not obtain all writes that a {@link SessionToken} covers: the timeout expired, the writes
 * are lost, or too many sessions (about a thousand) are already waiting. No data was changed, and this node's copy can
 * still be read without the token.
 *
 * <p>Also thrown by a read if another release has written a value in a component that this node's release lacks.
 */
public final class NotCaughtUp extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final boolean isLost;

    /**
     * Creates the exception.
     *
     * @param reached the number of awaited shards that caught up
     * @param needed the number of awaited shards
     * @param isLost whether the missing writes can never arrive
     */
    public NotCaughtUp(int reached, int needed, boolean isLost) {
        super("This node has not caught up with the session token: received " + reached + " of " + needed
                + " missing parts" + (isLost ? "; the rest is lost with the nodes that wrote it" : " in time"));
        this.isLost = isLost;
    }

    /** Creates the exception for a value that only another release can read. */
    @Internal
    public NotCaughtUp(String message) {
        super(message);
        this.isLost = false;
    }

    /**
     * Returns whether the missing writes are permanently lost, because the nodes that made them, or the whole cluster,
     * stopped before they were replicated. If so, start a new session without the token. Otherwise a retry may succeed.
     */
    public boolean isLost() {
        return isLost;
    }
}
