package dev.muster.crdt;

import dev.muster.crdt.causal.Delta;

/**
 * An immutable view of a replicated boolean flag in one shard. The implementations differ in whether enabling or
 * disabling wins when the two are concurrent.
 */
sealed interface Flag permits EWFlag, DWFlag {
    /** Returns the delta with which {@code replica} enables the flag. */
    Delta enabled(long replica);

    /** Returns the delta with which {@code replica} disables the flag. */
    Delta disabled(long replica);

    /** Returns whether the flag is enabled. A flag that was never written is disabled. */
    boolean isEnabled();
}
