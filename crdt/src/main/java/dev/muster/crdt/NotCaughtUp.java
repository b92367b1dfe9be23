package dev.muster.crdt;

/**
 * This node has not seen all that a {@link SessionToken} covers, and it took too long, or a thousand sessions wait already. Nothing was
 * changed, and what this node has can still be read without the token.
 */
public final class NotCaughtUp extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final boolean isLost;

    /** Says how many parts were waited for, how many have come, and whether the rest is lost. */
    public NotCaughtUp(int reached, int needed, boolean isLost) {
        super("This node has not caught up with the session token: received " + reached + " of " + needed
                + " missing parts" + (isLost ? "; the rest is lost with the nodes that wrote it" : " in time"));
        this.isLost = isLost;
    }

    /**
     * Whether what is missing went with the nodes that wrote it, before any other had it, or with the whole cluster. Then it never
     * comes, and the session has to begin anew, without the token. Otherwise it may come later.
     */
    public boolean isLost() {
        return isLost;
    }
}
