package dev.muster.sharding.entity;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.pekko.actor.Cancellable;
import org.jspecify.annotations.Nullable;

/** The timers that one instance of an entity has running. Not thread safe, but for {@link #isEmpty}: the instance owns them. */
final class RunningTimers {
    private final Activation activation;
    private final Map<String, ScheduledTimer> timersByKey = new HashMap<>();

    /**
     * A timer's request; with a period it comes again and again. The next one is armed when this one is handled, so never more than
     * one of a timer is on its way, however long the entity is busy.
     */
    record TimerFired(String key, Object request, @Nullable Duration period) {}

    private record ScheduledTimer(TimerFired timerFired, Cancellable timer) {}

    RunningTimers(Activation activation) {
        this.activation = activation;
    }

    /** Starts one, in place of any with the same key. */
    void start(TimerFired timerFired, Duration delay) {
        ScheduledTimer replaced = timersByKey.put(
                timerFired.key(), new ScheduledTimer(timerFired, activation.tellAfter(delay, timerFired)));
        if (replaced != null) {
            replaced.timer().cancel();
        }
    }

    /** Returns false if the timer was cancelled or replaced while its request waited. */
    @SuppressWarnings("ReferenceEquality") // the timer's own request, not one like it
    boolean isCurrent(TimerFired timerFired) {
        ScheduledTimer scheduled = timersByKey.get(timerFired.key());
        return scheduled != null && scheduled.timerFired() == timerFired;
    }

    /** Arms a periodic timer for its next run, or removes a one-time timer. */
    void rescheduleOrRemove(TimerFired timerFired) {
        if (timerFired.period() != null) {
            start(timerFired, timerFired.period());
        } else {
            activation.markUsed();
            timersByKey.remove(timerFired.key());
        }
    }

    void cancel(String key) {
        ScheduledTimer scheduled = timersByKey.remove(key);
        if (scheduled != null) {
            activation.markUsed();
            scheduled.timer().cancel();
        }
    }

    void cancelAll() {
        activation.markUsed();
        timersByKey.values().forEach(scheduled -> scheduled.timer().cancel());
        timersByKey.clear();
    }

    /** May be called by any thread, which may be told what was. */
    boolean isEmpty() {
        return timersByKey.isEmpty();
    }
}
