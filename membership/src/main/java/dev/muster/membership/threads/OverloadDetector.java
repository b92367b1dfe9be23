package dev.muster.membership.threads;

import java.time.Duration;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/**
 * Detects that this node's threads run late, so that a warning about a timeout can name overload instead of the service
 * that was called. It has no timer of its own, and reports no overload until a periodic task calls {@link #onTick}. It
 * also slows the checks of connections, but no safety rule depends on it. Thread safe.
 */
public final class OverloadDetector implements Extension {
    /** The cause and the remedy, for use in a warning. */
    public static final String EXPLANATION =
            "this node is overloaded or was paused; check its CPU limit, the machine's load and garbage collection";

    private static final PerSystemExtensionId<OverloadDetector> ID =
            new PerSystemExtensionId<>(system -> new OverloadDetector());
    /** A timer on an idle machine can be this late. */
    private static final long TOLERANCE_NANOS = Duration.ofMillis(50).toNanos();
    /** The time in which the weight of a delay falls by the factor e. */
    private static final double DECAY_NANOS = Duration.ofSeconds(10).toNanos();

    private static final long MIN_OVERLOAD_NANOS = Duration.ofMillis(500).toNanos();

    private boolean hasTicked;
    private long lastTickNanos;
    private long intervalNanos;
    private double recentDelayNanos;

    OverloadDetector() {}

    public static OverloadDetector of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Records a run of a task that is due again after {@code interval}. */
    public synchronized void onTick(long nowNanos, Duration interval) {
        recentDelayNanos = delayNanos(nowNanos);
        hasTicked = true;
        lastTickNanos = nowNanos;
        intervalNanos = interval.toNanos();
    }

    /** Returns whether the recent delays of the task add up to half a second. */
    public synchronized boolean isOverloaded(long nowNanos) {
        return delayNanos(nowNanos) >= MIN_OVERLOAD_NANOS;
    }

    private double delayNanos(long nowNanos) {
        if (!hasTicked) {
            return 0;
        }
        long elapsedNanos = nowNanos - lastTickNanos;
        return recentDelayNanos * Math.exp(-elapsedNanos / DECAY_NANOS)
                + Math.max(0, elapsedNanos - intervalNanos - TOLERANCE_NANOS);
    }
}
