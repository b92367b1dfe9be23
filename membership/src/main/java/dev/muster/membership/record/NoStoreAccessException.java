package dev.muster.membership.record;

/**
 * Fails a request for the cluster record on a node that has no store and reaches no member with one. Unlike an outage of
 * the store, this is no reason to keep running without a lease, because the cluster may have removed the node.
 */
public final class NoStoreAccessException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    public NoStoreAccessException() {
        super("no reachable member has a store");
    }
}
