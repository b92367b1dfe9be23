package dev.muster.entities.foundation.request;

import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A lock-free linked stack of the asks created since the last sweep. The links are stored in the asks themselves.
 * Thread safe.
 */
final class RecentAsks {
    private final AtomicReference<@Nullable PendingAsk<?>> latest = new AtomicReference<>();

    /** Updated without synchronization. It only triggers an early sweep, so it may be slightly inaccurate. */
    private int approximateSize;

    /** Pushes an ask that no other thread can see yet, and returns the approximate size of the stack. */
    int add(PendingAsk<?> ask) {
        PendingAsk<?> previous;
        do {
            previous = latest.get();
            ask.linkTo(previous);
        } while (!latest.compareAndSet(previous, ask));
        approximateSize = previous == null ? 1 : approximateSize + 1;
        return approximateSize;
    }

    boolean isEmpty() {
        return latest.get() == null;
    }

    /**
     * Empties the stack and returns the newest ask. {@link PendingAsk#unlinkPrevious} leads from it to the older ones.
     */
    @Nullable
    PendingAsk<?> takeAll() {
        return latest.getAndSet(null);
    }
}
