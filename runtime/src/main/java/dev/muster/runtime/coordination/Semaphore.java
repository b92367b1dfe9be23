package dev.muster.runtime.coordination;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Future;

/** A number of permits that all nodes share, under the rules of {@link Locks}. Nobody passes a waiter, even if fewer permits would do. Thread safe. */
public final class Semaphore {
    private final LockClient client;
    private final String id;
    private final int capacity;

    Semaphore(LockClient client, String id, int capacity) {
        this.client = client;
        this.id = id;
        this.capacity = capacity;
    }

    /** Waits for so many permits, and takes them all at once; see {@link Locks#acquire}. */
    public Lock acquire(int permits, Duration wait) {
        if (Objects.requireNonNull(wait, "the time to wait must not be null").compareTo(Duration.ZERO) <= 0) {
            throw new IllegalArgumentException(
                    "the time to wait must be positive, was " + wait + "; tryAcquire does not wait for a holder");
        }
        LockClient.Ticket ticket = claim(permits);
        return take(ticket, ticket.token(), wait).orElseThrow();
    }

    /** Takes so many permits if they are free and nobody waits; see {@link Locks#tryAcquire}. */
    public Optional<Lock> tryAcquire(int permits) {
        LockClient.Ticket ticket = claim(permits);
        return take(ticket, ticket.answered(), Coordination.PATIENCE);
    }

    private LockClient.Ticket claim(int permits) {
        if (permits < 1 || permits > capacity) {
            throw new IllegalArgumentException("permits of [" + id + "] must be 1 to " + capacity + ", was " + permits);
        }
        return client.claim(id, permits, capacity);
    }

    private Optional<Lock> take(LockClient.Ticket ticket, Future<?> outcome, Duration wait) {
        if (!Waits.ends(outcome, wait)) {
            String reason = Waits.isInterrupted()
                    ? ": the thread was interrupted"
                    : " within " + wait.toMillis() + " ms: " + client.obstacle(ticket);
            client.withdraw(ticket);
            throw new NotAcquired("[" + id + "] was not acquired" + reason);
        }
        if (ticket.token().getNow(0L) != 0) {
            return Optional.of(new Lock(client, ticket));
        }
        client.releaseAndWait(ticket); // or the next caller could find the lock granted to this one
        client.requireRunning();
        return Optional.empty();
    }
}
