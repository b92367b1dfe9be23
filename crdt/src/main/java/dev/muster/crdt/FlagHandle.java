package dev.muster.crdt;

import dev.muster.membership.Subscription;
import java.util.function.Consumer;

/**
 * A handle on a replicated boolean flag. Writes take effect locally at once and are replicated in the background.
 * Thread safe.
 */
public interface FlagHandle extends Replicated<Boolean>, Deletable {
    /** Enables the flag. */
    void enable();

    /** Disables the flag. {@link Flags} describes how a conflict with a concurrent {@link #enable} is resolved. */
    void disable();

    /** Returns whether the flag is enabled in this node's copy. Wait-free. */
    boolean isEnabled();

    /**
     * Calls the listener with the current state and again after each change. Changes made during a call are coalesced
     * into one further call. Calls are serial and run on Pekko's blocking dispatcher, so the listener may block. If it
     * throws, the exception is logged and the subscription continues.
     */
    Subscription subscribe(Consumer<Boolean> listener);
}
