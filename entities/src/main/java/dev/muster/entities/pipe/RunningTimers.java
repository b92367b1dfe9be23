package dev.muster.entities.pipe;

import dev.muster.entities.entity.EntityInstance;
import dev.muster.entities.entity.EntityMailbox;
import dev.muster.entities.entity.FeatureInput;
import dev.muster.entities.lifecycle.Input;
import dev.muster.sharding.RequestContext;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.Cancellable;
import org.jspecify.annotations.Nullable;

/** The running timers of one entity. Not thread safe, except for {@link #count}. */
final class RunningTimers {
    /** How long a due timer waits for its evicted entity before it activates it again. */
    private static final Duration ACTIVATION_RETRY_DELAY = Duration.ofSeconds(5);

    private final EntityMailbox mailbox;
    private final Map<String, ScheduledTimer> timersByKey = new HashMap<>(2);

    /** The keys of the timers that have become due while their entity was evicted, in that order. */
    private List<String> dueKeys = List.of();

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

        @Override
        public boolean tryEndOnArrival(EntityMailbox mailbox) {
            PipesAndTimers feature = mailbox.findFeature(PipesAndTimers.class);
            return feature != null && feature.tryActivateFor(this);
        }
    }

    private record ScheduledTimer(TimerFired timerFired, Cancellable timer, long dueNanos) {}

    RunningTimers(EntityMailbox mailbox) {
        this.mailbox = mailbox;
    }

    /** Starts a timer, replacing any timer with the same key. */
    void start(TimerFired timerFired, Duration delay) {
        ScheduledTimer replaced = timersByKey.put(
                timerFired.key(),
                new ScheduledTimer(timerFired, mailbox.tellAfter(delay, timerFired), dueNanosAfter(delay)));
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

    void cancelAll() {
        mailbox.markUsed();
        timersByKey.values().forEach(scheduled -> scheduled.timer().cancel());
        timersByKey.clear();
    }

    /** Activates the evicted entity for a timer, which then waits for {@link #fireDue}. */
    void activateFor(TimerFired due) {
        if (!dueKeys.contains(due.key())) {
            dueKeys = dueKeys.isEmpty() ? new ArrayList<>(1) : dueKeys;
            dueKeys.add(due.key());
        }
        start(due, ACTIVATION_RETRY_DELAY);
        mailbox.markUsed();
        mailbox.tell(Input.Control.ACTIVATE);
    }

    /** Enqueues the timers that have waited. Each gets a new message, because that of its retry may be queued already. */
    void fireDue() {
        for (String key : dueKeys) {
            ScheduledTimer waiting = timersByKey.get(key);
            if (waiting != null) {
                TimerFired due = waiting.timerFired();
                TimerFired copy =
                        new TimerFired(key, due.request(), due.period(), due.context(), /* isStartWork= */ false);
                waiting.timer().cancel();
                timersByKey.put(key, new ScheduledTimer(copy, waiting.timer(), dueNanosAfter(Duration.ZERO)));
                mailbox.tell(copy);
            }
        }
        dueKeys = List.of();
    }

    private long dueNanosAfter(Duration delay) {
        return mailbox.platform().nanoTime() + Math.max(0, TimeUnit.NANOSECONDS.convert(delay));
    }

    /** Returns whether a timer is running, and fires no later than after the delay. */
    boolean firesWithin(String key, Duration delay) {
        ScheduledTimer scheduled = timersByKey.get(key);
        return scheduled != null && scheduled.dueNanos() - dueNanosAfter(delay) <= 0;
    }

    List<Object> requests() {
        return timersByKey.values().stream()
                .map(scheduled -> scheduled.timerFired().request())
                .toList();
    }

    Set<String> keys() {
        return new HashSet<>(timersByKey.keySet());
    }

    /** Thread safe; the result may be stale. */
    int count() {
        return timersByKey.size();
    }
}
