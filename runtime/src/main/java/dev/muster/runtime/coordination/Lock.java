package dev.muster.runtime.coordination;

/** A lock, or permits of a semaphore, that this node holds until it closes them or is removed from the cluster. Any thread may use and close it. */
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
     * The fencing token: higher than that of every earlier grant of this name, and too large for an {@code int}. Send it with each write, and have the
     * receiver refuse one below the highest that it has seen.
     */
    public long token() {
        return token;
    }

    /**
     * Whether it is certainly held now. False once it is closed or the node begins to stop, and while the node has no lease. If the lease comes back,
     * nobody else had the lock in between, and this is true again. Needs no network.
     */
    public boolean isHeld() {
        return !isClosed && client.areGrantsValid();
    }

    /**
     * Releases it, and waits until that is stored: for at most 30 seconds, and only while the node has a lease. After that the release goes on in the
     * background. Never fails; a second call does nothing.
     */
    @Override
    public void close() {
        isClosed = true;
        client.releaseAndWait(ticket);
    }

    @Override
    public String toString() {
        return "[" + ticket.lockId() + "] with token " + token;
    }
}
