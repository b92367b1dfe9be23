package dev.muster.runtime.coordination;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Future;

/** A number of permits that all nodes share, under the rules of {@link Locks}. Nobody passes a waiter, even if fewer permits would do. Thread safe. */
public final class Semaphore {
    private final LockClient client;
    private final String lockId;
    private final int capacity;

    Semaphore(LockClient client, String lockId, int capacity) {
        this.client = client;
        this.lockId = lockId;
        this.capacity = capacity;
    }

    /** Waits for so many permits, and takes them all at once; see {@link Locks#acquire}. */
    public Lock acquire(int permits, Duration timeout) {
        if (Objects.requireNonNull(timeout, "the time to wait must not be null").compareTo(Duration.ZERO) <= 0) {
            throw new IllegalArgumentException(
                    "the time to wait must be positive, was " + timeout + "; tryAcquire does not wait for a holder");
        }
        LockClient.ClaimTicket ticket = submitClaim(permits);
        return awaitGrant(ticket, ticket.token(), timeout).orElseThrow();
    }

    /** Takes so many permits if they are free and nobody waits; see {@link Locks#tryAcquire}. */
    public Optional<Lock> tryAcquire(int permits) {
        LockClient.ClaimTicket ticket = submitClaim(permits);
        return awaitGrant(ticket, ticket.decided(), Coordination.DEFAULT_TIMEOUT);
    }

    private LockClient.ClaimTicket submitClaim(int permits) {
        if (permits < 1 || permits > capacity) {
            throw new IllegalArgumentException(
                    "permits of [" + lockId + "] must be 1 to " + capacity + ", was " + permits);
        }
        return client.submitClaim(lockId, permits, capacity);
    }

    private Optional<Lock> awaitGrant(LockClient.ClaimTicket ticket, Future<?> decision, Duration timeout) {
        if (!BlockingWaits.awaitDone(decision, timeout)) {
            String reason = BlockingWaits.isInterrupted()
                    ? ": the thread was interrupted"
                    : " within " + timeout.toMillis() + " ms: " + client.describeWhyNotGranted(ticket);
            client.releaseInBackground(ticket);
            throw new NotAcquired("[" + lockId + "] was not acquired" + reason);
        }
        if (ticket.token().getNow(0L) != 0) {
            return Optional.of(new Lock(client, ticket));
        }
        client.releaseAndWait(ticket); // or the next caller could find the lock granted to this one
        client.requireRunning();
        return Optional.empty();
    }
}
