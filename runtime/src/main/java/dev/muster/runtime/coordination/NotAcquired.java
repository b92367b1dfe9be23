package dev.muster.runtime.coordination;

/**
 * Thrown when a lock or semaphore permits were not acquired because the timeout expired or the thread was interrupted.
 * The caller holds nothing and is no longer queued. After a timeout, the message identifies the current holder if it is
 * known. After an interrupt, the thread's interrupt flag stays set.
 */
public final class NotAcquired extends RuntimeException {
    private static final long serialVersionUID = 1L;

    NotAcquired(String message) {
        super(message);
    }
}
