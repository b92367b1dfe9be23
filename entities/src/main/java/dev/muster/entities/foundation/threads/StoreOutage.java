package dev.muster.entities.foundation.threads;

import dev.muster.membership.retry.Backoff;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.RequestRejected;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether an indirect failure, such as the timeout of an ask, is attributed to the store and therefore gets
 * {@link Backoff#forStore}. Code that calls the store itself does not need this class. Thread safe.
 */
public final class StoreOutage {
    /** Attempts that began during an outage can fail after it, and other nodes may reconnect later than this one. */
    private static final Duration GRACE_PERIOD = Duration.ofSeconds(15);

    private static final int MAX_CAUSES = 10;

    private final LongSupplier nanoTime;
    private volatile BooleanSupplier hasFault = () -> false;
    private volatile @Nullable Long faultSeenNanos;

    public StoreOutage(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Sets the function that returns whether the store has a fault that can end. It must not block. */
    public void watch(BooleanSupplier hasFault) {
        this.hasFault = hasFault;
    }

    /** Returns whether this is the failure of a call to an entity or a database, during or just after an outage. */
    public boolean explains(@Nullable Throwable failure) {
        return isRecent() && isFailedCall(failure);
    }

    /** Returns whether the store has a fault, or had one a moment ago. */
    public boolean isRecent() {
        long nowNanos = nanoTime.getAsLong();
        if (hasFault.getAsBoolean()) {
            faultSeenNanos = nowNanos;
        }
        Long seenNanos = faultSeenNanos;
        return seenNanos != null && nowNanos - seenNanos < GRACE_PERIOD.toNanos();
    }

    private static boolean isFailedCall(@Nullable Throwable failure) {
        try {
            return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                    .limit(MAX_CAUSES)
                    .anyMatch(cause -> cause instanceof SQLException
                            || (cause instanceof EntityException && !(cause instanceof RequestRejected)));
        } catch (Throwable broken) { // An exception's methods are user code.
            return false;
        }
    }
}
