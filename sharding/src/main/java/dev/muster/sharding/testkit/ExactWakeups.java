package dev.muster.sharding.testkit;

import dev.muster.entities.delivery.Reminders;
import dev.muster.entities.delivery.WakeupSchedule;
import dev.muster.entities.delivery.WakeupScheduleActor;
import dev.muster.sharding.testkit.simulation.VirtualScheduler;
import java.time.Duration;
import java.time.Instant;
import org.apache.pekko.actor.Cancellable;
import org.jspecify.annotations.Nullable;

/**
 * Takes the place of the shard's {@link WakeupScheduleActor} for the one entity of a kit. That actor may be 20 ms late
 * and reads the clock every minute, whereas a test expects a reminder at its exact time and advances by years. The
 * entity itself still decides when it is woken and what is due. Not thread safe.
 */
final class ExactWakeups {
    /** A later wake-up needs no timer yet, because the timer is set again after each step of the clock. */
    private static final Duration MAX_DELAY = KitHost.MAX_STEP;

    private long requestedMillis = WakeupSchedule.NEVER;
    private @Nullable Cancellable timer;
    private long timerDueNanos;

    /** Handles a command to the wake-up schedule. Returns false for any other message. */
    boolean tryHandle(Object message) {
        if (message instanceof WakeupScheduleActor.Register register) {
            requestedMillis = Math.min(requestedMillis, register.wakeupMillis());
            register.callback().accept(null);
            return true;
        }
        if (message instanceof WakeupScheduleActor.Reschedule reschedule) {
            requestedMillis = reschedule.wakeupMillis();
            return true;
        }
        return message instanceof WakeupScheduleActor.ActivationFailed;
    }

    /** Returns when the entity has asked to be woken, or {@link WakeupSchedule#NEVER}. */
    long requestedMillis() {
        return requestedMillis;
    }

    /** Forgets the requested time. An entity requests it again when it recovers. */
    void clear() {
        requestedMillis = WakeupSchedule.NEVER;
    }

    /** Sets the one timer, which runs {@code wake} when the wall clock reaches {@code wakeupMillis}. */
    void setTimer(VirtualScheduler scheduler, long wakeupMillis, Runnable wake) {
        Instant now = scheduler.now();
        Instant wakeup = Instant.ofEpochMilli(wakeupMillis);
        boolean isDistant = wakeup.isAfter(now.plus(MAX_DELAY));
        long delayNanos = isDistant || wakeup.isBefore(now)
                ? 0
                : Duration.between(now, wakeup).toNanos();
        if (timer != null && (isDistant || timerDueNanos != scheduler.nanoTime() + delayNanos)) {
            timer.cancel();
            timer = null;
        }
        if (timer == null && !isDistant) {
            timerDueNanos = scheduler.nanoTime() + delayNanos;
            timer = scheduler.runAfter(delayNanos, () -> {
                timer = null;
                // The entity replaces this, unless it fails to start.
                requestedMillis = scheduler.now().plus(Reminders.RETRY_DELAY).toEpochMilli();
                wake.run();
            });
        }
    }
}
