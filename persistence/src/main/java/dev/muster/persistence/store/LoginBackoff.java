package dev.muster.persistence.store;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.retry.Backoff;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Spaces out a node's logins after a server has rejected its credentials. Under a lockout policy, one node with an
 * outdated password would otherwise get the role banned for all nodes within seconds. Thread safe.
 *
 * @param <E> the driver's type of failure
 */
public final class LoginBackoff<E extends Throwable> {
    private static final Backoff BACKOFF = Backoff.between(Duration.ofSeconds(1), Duration.ofMinutes(2));

    @GuardedBy("this")
    private @Nullable E rejection;

    @GuardedBy("this")
    private int attempts;

    @GuardedBy("this")
    private long nextAttemptNanos;

    /** Returns the last rejection if it is too early for a login. Otherwise the caller logs in and reports the result. */
    public synchronized Optional<E> rejectionUnlessDue(long nowNanos) {
        if (rejection != null) {
            if (nowNanos - nextAttemptNanos < 0) {
                return Optional.of(rejection);
            }
            attempts = BACKOFF.countFailure(attempts);
            nextAttemptNanos = nowNanos + BACKOFF.delayNanos(attempts);
        }
        return Optional.empty();
    }

    public synchronized void onRejected(E failure, long nowNanos) {
        if (rejection == null) {
            attempts = 1;
            nextAttemptNanos = nowNanos + BACKOFF.delayNanos(attempts);
        }
        rejection = failure;
    }

    /** Ends the backoff after any other result, so that it never delays the recovery from an outage. */
    public synchronized void reset() {
        rejection = null;
    }
}
