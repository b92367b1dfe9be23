package dev.muster.runtime.coordination;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Future;

/**
 * A distributed semaphore: a fixed number of permits that all nodes share. Get it from {@link Locks#semaphore}.
 *
 * <pre>{@code
 * Semaphore exports = node.locks().semaphore("exports", 5);
 * try (Lock permits = exports.acquire(2, Duration.ofSeconds(10))) {
 *     runExport();
 * }
 * }</pre>
 *
 * <p>The rules and limits described in {@link Locks} apply. Waiters are served strictly in order, so a request for few
 * permits never overtakes a waiting request for more. Thread safe; the methods block.
 */
public final class Semaphore {
    private final LockClient client;
    private final String lockId;
    private final int capacity;

    Semaphore(LockClient client, String lockId, int capacity) {
        this.client = client;
        this.lockId = lockId;
        this.capacity = capacity;
    }

    /**
     * Acquires the given number of permits all at once, blocking until they are granted or the timeout expires.
     *
     * @param permits the number of permits, from 1 to the semaphore's total
     * @param timeout the maximum time to wait, including the network round trip; must be positive
     * @return a handle that releases the permits when it is closed
     * @throws NotAcquired if the timeout expires or the thread is interrupted
     * @throws IllegalArgumentException if an argument is out of range
     */
    public Lock acquire(int permits, Duration timeout) {
        if (Objects.requireNonNull(timeout, "the time to wait must not be null").compareTo(Duration.ZERO) <= 0) {
            throw new IllegalArgumentException(
                    "the time to wait must be positive, was " + timeout + "; tryAcquire does not wait for a holder");
        }
        LockClient.ClaimTicket ticket = submitClaim(permits, /* mayWait= */ true);
        return awaitGrant(ticket, ticket.token(), timeout).orElseThrow();
    }

    /**
     * Acquires the given number of permits only if they are free and no other caller is waiting. This blocks for the
     * network round trip, but does not wait for holders.
     *
     * @param permits the number of permits, from 1 to the semaphore's total
     * @return a handle that releases the permits when it is closed, or an empty {@code Optional} if they are not
     *     available
     * @throws NotAcquired if the cluster does not reply within 30 seconds, or the thread is interrupted
     * @throws IllegalArgumentException if {@code permits} is out of range
     */
    public Optional<Lock> tryAcquire(int permits) {
        LockClient.ClaimTicket ticket = submitClaim(permits, /* mayWait= */ false);
        return awaitGrant(ticket, ticket.decided(), Coordination.DEFAULT_TIMEOUT);
    }

    private LockClient.ClaimTicket submitClaim(int permits, boolean mayWait) {
        if (permits < 1 || permits > capacity) {
            throw new IllegalArgumentException(
                    "permits of [" + lockId + "] must be 1 to " + capacity + ", was " + permits);
        }
        return client.submitClaim(lockId, permits, capacity, mayWait);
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
        // Wait for the release, or the next caller could find the lock granted to this claim, if it has been queued.
        client.releaseAndWait(ticket);
        client.requireRunning();
        return Optional.empty();
    }
}
