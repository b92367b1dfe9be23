package dev.muster.sharding.core.pipe;

import dev.muster.sharding.RequestContext;
import dev.muster.sharding.core.entity.EntityInstance;
import dev.muster.sharding.core.entity.EntityMailbox;
import dev.muster.sharding.core.entity.FeatureInput;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.Cancellable;
import org.jspecify.annotations.Nullable;

/** The running timers of one entity instance. Not thread safe, except for {@link #isEmpty}: the instance owns it. */
final class RunningTimers {
    private final EntityMailbox mailbox;
    private final Map<String, ScheduledTimer> timersByKey = new HashMap<>();

    /**
     * The mailbox message of a timer, with a null period for a one-time timer. A periodic timer is rescheduled only
     * when its message is handled, so at most one message per timer is queued, however long the entity is busy.
     */
    public record TimerFired(
            String key, Object request, @Nullable Duration period, RequestContext context, boolean isStartWork)
            implements FeatureInput {
        @Override
        public void handle(EntityInstance instance) {
            PipesAndTimers feature = instance.mailbox().findFeature(PipesAndTimers.class);
            if (feature != null) {
                feature.onTimerFired(instance, this);
            }
        }
    }

    private record ScheduledTimer(TimerFired timerFired, Cancellable timer) {}

    RunningTimers(EntityMailbox mailbox) {
        this.mailbox = mailbox;
    }

    /** Starts a timer, replacing any timer with the same key. */
    void start(TimerFired timerFired, Duration delay) {
        ScheduledTimer replaced =
                timersByKey.put(timerFired.key(), new ScheduledTimer(timerFired, mailbox.tellAfter(delay, timerFired)));
        if (replaced != null) {
            replaced.timer().cancel();
        }
    }

    /** Returns false if the timer was canceled or replaced while its message was queued. */
    @SuppressWarnings("ReferenceEquality") // a replacement timer may have an equal message
    boolean isCurrent(TimerFired timerFired) {
        ScheduledTimer scheduled = timersByKey.get(timerFired.key());
        return scheduled != null && scheduled.timerFired() == timerFired;
    }

    /** Schedules the next run of a periodic timer, or removes a one-time timer. */
    void rescheduleOrRemove(TimerFired timerFired) {
        if (timerFired.period() != null) {
            start(timerFired, timerFired.period());
        } else {
            mailbox.markUsed();
            timersByKey.remove(timerFired.key());
        }
    }

    void cancel(String key) {
        ScheduledTimer scheduled = timersByKey.remove(key);
        if (scheduled != null) {
            mailbox.markUsed();
            scheduled.timer().cancel();
        }
    }

    List<TimerFired> oneTimeTimers() {
        return timersByKey.values().stream()
                .map(ScheduledTimer::timerFired)
                .filter(timer -> timer.period() == null)
                .toList();
    }

    void cancelAll() {
        mailbox.markUsed();
        timersByKey.values().forEach(scheduled -> scheduled.timer().cancel());
        timersByKey.clear();
    }

    /** Thread safe; the result may be stale. */
    boolean isEmpty() {
        return timersByKey.isEmpty();
    }
}
