package dev.muster.runtime.coordination;

import dev.muster.sharding.Overloaded;
import java.time.Duration;
import java.util.Optional;

/**
 * The locks and semaphores of a cluster. Waiters are served in the order of their arrival. Locks are not reentrant, neither on one node nor across
 * nodes: a holder that asks again waits for itself. Thread safe; calls block, so never make them in an entity's handler.
 *
 * <p>A name has 1 to 200 characters. Calls fail with {@link Overloaded} when 1000 others of this node hold the name or wait for it, and with {@link
 * IllegalStateException} when the node stops.
 */
public final class Locks {
    private final LockClient client;

    Locks(LockClient client) {
        this.client = client;
    }

    /**
     * Waits for a lock.
     *
     * @param timeout how long at most, including the round trip; positive
     * @throws NotAcquired when the time is up, or the thread is interrupted
     */
    public Lock acquire(String name, Duration timeout) {
        return semaphoreForLock(name).acquire(1, timeout);
    }

    /**
     * Takes a lock if nobody holds it or has asked for it first; empty otherwise.
     *
     * @throws NotAcquired when the cluster does not say within 30 seconds, or the thread is interrupted
     */
    public Optional<Lock> tryAcquire(String name) {
        return semaphoreForLock(name).tryAcquire(1);
    }

    /**
     * A semaphore. It has nothing to do with a lock of the same name.
     *
     * @param permits how many there are, at least 1. Where callers disagree, the lowest number among those that would hold permits together counts
     */
    public Semaphore semaphore(String name, int permits) {
        if (permits < 1) {
            throw new IllegalArgumentException("a semaphore must have at least 1 permit, had " + permits);
        }
        return new Semaphore(client, LockKind.SEMAPHORE.toEntityId(name), permits);
    }

    LockClient client() {
        return client;
    }

    private Semaphore semaphoreForLock(String name) {
        return new Semaphore(client, LockKind.LOCK.toEntityId(name), 1);
    }
}
