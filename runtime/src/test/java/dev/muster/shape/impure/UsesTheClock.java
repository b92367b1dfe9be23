package dev.muster.shape.impure;

import dev.muster.membership.wire.Pure;

/** Deliberately violates the purity rules by reading the clock. */
@Pure
public final class UsesTheClock {
    private UsesTheClock() {}

    public static long now() {
        return System.nanoTime();
    }
}
