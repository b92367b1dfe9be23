package dev.muster.sharding.testkit;

import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.entity.PassivationLimits;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Passivates the entity in an {@link EntityKit} when a node would: after it has had no request and no timer for the
 * configured idle time, provided that no pipe is pending.
 */
final class KitIdleTimer {
    /** How often a node rechecks an idle entity that it could not passivate because of a pending pipe. */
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

    /** Restarts the idle period, after a request has arrived or a timer has fired or been canceled. */
    void reset() {
        if (!isDisabled) {
            scheduler.scheduleOnce(this, idleTimeout, this::passivateIfIdle);
        }
    }

    private void passivateIfIdle() {
        if (hasPipes.getAsBoolean()) {
            scheduler.scheduleOnce(this, RECHECK_INTERVAL, this::passivateIfIdle);
            // With a running timer, no recheck is needed: the idle period restarts when the timer ends.
        } else if (!scheduler.hasEntityTimers()) {
            passivate.run();
        }
    }
}
