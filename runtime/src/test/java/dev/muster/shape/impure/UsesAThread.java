package dev.muster.shape.impure;

import dev.muster.membership.wire.Pure;
import java.util.concurrent.locks.ReentrantLock;

/** Deliberately violates the purity rules by using a lock, which can block. */
@Pure
public final class UsesAThread {
    private final ReentrantLock lock = new ReentrantLock();

    public boolean isFree() {
        return !lock.isLocked();
    }
}
