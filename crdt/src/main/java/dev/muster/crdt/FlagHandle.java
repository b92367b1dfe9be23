package dev.muster.crdt;

import dev.muster.membership.Subscription;
import java.util.function.Consumer;

/** A handle on one replicated flag. Writes are immediate and local. Safe for use from any thread. */
public interface FlagHandle extends Replicated<Boolean>, Deletable {
    /** Enables it. */
    void enable();

    /** Disables it; {@link Flags} says what becomes of an enabling at the same time. */
    void disable();

    /** Whether it is enabled as this node sees it. Wait-free. */
    boolean isEnabled();

    /**
     * Calls the listener with the state now, then after changes; changes while it runs are joined into one call. Calls are
     * serial, on a thread that may block. An exception from it is logged and ends nothing.
     */
    Subscription subscribe(Consumer<Boolean> listener);
}
