package dev.muster.runtime.coordination;

import dev.muster.sharding.Overloaded;
import java.time.Duration;
import java.util.Optional;

/**
 * Provides the cluster's distributed locks and semaphores. Get it from {@code Node.locks()}, which requires
 * {@code coordination()} on the node's builder.
 *
 * <pre>{@code
 * try (Lock lock = node.locks().acquire("bills", Duration.ofSeconds(10))) {
 *     sendBills(lock.token()); // at most one holder in the cluster
 * }
 * }</pre>
 *
 * <p>Locks are fair: waiters are served in order of arrival. They are not reentrant, on one node or across nodes, so a
 * holder that acquires a lock again waits for itself. They do not expire, but are released when the holder's node is
 * removed from the cluster.
 *
 * <p>A name has 1 to 200 characters; any other name causes an {@link IllegalArgumentException}. An attempt to acquire
 * fails with {@link Overloaded} if 1000 callers on this node already hold or wait for that name, or if the node already
 * holds or waits for 100,000 names. It fails with {@link IllegalStateException} once a stopping node no longer serves entities.
 *
 * <p>Thread safe. Acquiring and releasing block, so do not do either directly in an entity's handler; use
 * {@code pipeBlocking}.
 */
public final class Locks {
    private final LockClient client;

    Locks(LockClient client) {
        this.client = client;
    }

    /**
     * Acquires a lock, blocking until it is granted or the timeout expires.
     *
     * @param name the lock's name
     * @param timeout the maximum time to wait, including the network round trip; must be positive
     * @return the lock, which the caller must close
     * @throws NotAcquired if the timeout expires or the thread is interrupted
     */
    public Lock acquire(String name, Duration timeout) {
        return semaphoreForLock(name).acquire(1, timeout);
    }

    /**
     * Acquires a lock only if it is free and no other caller is waiting for it. This blocks for the network round trip,
     * but does not wait for a holder.
     *
     * @param name the lock's name
     * @return the lock, which the caller must close, or an empty {@code Optional} if it is not available
     * @throws NotAcquired if the cluster does not reply within 30 seconds, or the thread is interrupted
     */
    public Optional<Lock> tryAcquire(String name) {
        return semaphoreForLock(name).tryAcquire(1);
    }

    /**
     * Returns a handle to a semaphore. This is a local operation. A semaphore is independent of a lock with the same
     * name.
     *
     * @param name the semaphore's name
     * @param permits the total number of permits, at least 1. If callers specify different totals, the lowest total
     *     among the callers that would hold permits at the same time applies
     * @throws IllegalArgumentException if the name is invalid or {@code permits} is less than 1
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
