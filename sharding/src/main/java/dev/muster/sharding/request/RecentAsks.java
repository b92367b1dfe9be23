package dev.muster.sharding.request;

import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** The asks since the last sweep, strung together: each knows the one before. Lock-free and thread safe. */
final class RecentAsks {
    private final AtomicReference<@Nullable PendingAsk<?>> latest = new AtomicReference<>();

    /** Written by many threads without synchronization: it only says when to sweep early, and may be a little wrong. */
    private int approximateSize;

    /** Adds one that no other thread can see yet; returns about how many there are. */
    int add(PendingAsk<?> ask) {
        PendingAsk<?> previous;
        do {
            previous = latest.get();
            ask.linkTo(previous);
        } while (!latest.compareAndSet(previous, ask));
        approximateSize = previous == null ? 1 : approximateSize + 1;
        return approximateSize;
    }

    /** Takes all; {@link PendingAsk#unlinkPrevious} leads from the one that is returned to the others. */
    @Nullable
    PendingAsk<?> takeAll() {
        return latest.getAndSet(null);
    }
}
