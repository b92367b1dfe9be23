package dev.muster.membership.record;

/**
 * Fails a request for the cluster record on a node that reaches the store neither itself nor through a member, while
 * there is no sign of a general outage. Unlike an outage, this is no reason to keep running without a lease.
 */
public final class NoStoreAccessException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    public NoStoreAccessException() {
        super("no reachable member has a store");
    }
}
