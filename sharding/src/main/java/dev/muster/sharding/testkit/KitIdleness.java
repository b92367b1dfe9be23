package dev.muster.sharding.testkit;

import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.entity.PassivationLimits;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Has an entity in an {@link EntityKit} leave memory when a cluster would: when it has had neither a request nor a timer for as long as its settings
 * say, and no pipe is under way.
 */
final class KitIdleness {
    /** How often a cluster looks at an entity that it could not let go. */
    private static final Duration SWEEP = Duration.ofSeconds(1);

    private final KitTime time;
    private final Duration after;
    private final boolean isEndless;
    private final BooleanSupplier hasPipes;
    private final Runnable leave;

    KitIdleness(KitTime time, EntitySettings settings, BooleanSupplier hasPipes, Runnable leave) {
        long nanos = PassivationLimits.of(settings).idleNanos();
        this.time = time;
        this.after = Duration.ofNanos(nanos);
        this.isEndless = nanos == Long.MAX_VALUE;
        this.hasPipes = hasPipes;
        this.leave = leave;
    }

    /** A request has come, or a timer is over. */
    void used() {
        if (!isEndless) {
            time.after(this, after, this::look);
        }
    }

    private void look() {
        if (hasPipes.getAsBoolean()) {
            time.after(this, SWEEP, this::look);
        } else if (!time.hasTimers()) { // the end of the last one counts as use
            leave.run();
        }
    }
}
