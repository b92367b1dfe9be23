package dev.muster.membership;

/** A handle for a registered listener. Closing it unregisters the listener. */
public interface Subscription extends AutoCloseable {
    /**
     * Unregisters the listener. A call to the listener that is already in progress on another thread may still finish.
     * This method is idempotent, never blocks and never throws.
     */
    @Override
    void close();
}
