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
final class KitIdleTimer {
    /** How often a cluster looks at an entity that it could not let go. */
    private static final Duration RECHECK_INTERVAL = Duration.ofSeconds(1);

    private final KitScheduler scheduler;
    private final Duration idleTimeout;
    private final boolean isDisabled;
    private final BooleanSupplier hasPipes;
    private final Runnable passivate;

    KitIdleTimer(KitScheduler scheduler, EntitySettings settings, BooleanSupplier hasPipes, Runnable passivate) {
        long idleNanos = PassivationLimits.of(settings).idleNanos();
        this.scheduler = scheduler;
        this.idleTimeout = Duration.ofNanos(idleNanos);
        this.isDisabled = idleNanos == Long.MAX_VALUE;
        this.hasPipes = hasPipes;
        this.passivate = passivate;
    }

    /** A request has come, or a timer is over. */
    void reset() {
        if (!isDisabled) {
            scheduler.scheduleOnce(this, idleTimeout, this::passivateIfIdle);
        }
    }

    private void passivateIfIdle() {
        if (hasPipes.getAsBoolean()) {
            scheduler.scheduleOnce(this, RECHECK_INTERVAL, this::passivateIfIdle);
        } else if (!scheduler.hasEntityTimers()) { // the end of the last one counts as use
            passivate.run();
        }
    }
}
