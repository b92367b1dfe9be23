package dev.muster.runtime.coordination;

/**
 * An acquired lock, or acquired permits of a semaphore. Get it from {@link Locks#acquire} or {@link Semaphore#acquire}.
 * It does not expire: this node holds it until it is closed or the node is removed from the cluster. Thread safe; any
 * thread may close it.
 */
public final class Lock implements AutoCloseable {
    private final LockClient client;
    private final LockClient.ClaimTicket ticket;
    private final long token;
    private volatile boolean isClosed;

    Lock(LockClient client, LockClient.ClaimTicket ticket) {
        this.client = client;
        this.ticket = ticket;
        this.token = ticket.token().join();
    }

    /**
     * Returns the fencing token, which is higher than that of every earlier grant of the same name. Send it with each
     * write, and have the receiver reject any token lower than the highest it has seen. Tokens have gaps and are too
     * large for an {@code int}.
     */
    public long token() {
        return token;
    }

    /**
     * Returns whether this node definitely holds the lock right now. The result is false once the lock is closed or the
     * node begins to stop, while the node has no valid lease, and once no member has reached the store for ten seconds.
     * If it becomes true again, no other node has held the lock in the meantime. This is a local check that makes no
     * network call.
     */
    public boolean isHeld() {
        return !isClosed && client.areGrantsValid();
    }

    /**
     * Releases the lock and blocks until the release is stored. It waits at most 30 seconds, and only while the node
     * has a valid lease; after that, the release continues in the background. This method never throws, and calling it
     * again has no effect.
     */
    @Override
    public void close() {
        isClosed = true;
        client.releaseAndWait(ticket);
    }

    /** Returns a description that contains the lock's name and its fencing token. */
    @Override
    public String toString() {
        return "[" + ticket.lockId() + "] with token " + token;
    }
}
