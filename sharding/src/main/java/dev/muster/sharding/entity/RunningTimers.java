package dev.muster.sharding.entity;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.pekko.actor.Cancellable;
import org.jspecify.annotations.Nullable;

/** The timers that one instance of an entity has running. Not thread safe, but for {@link #isEmpty}: the instance owns them. */
final class RunningTimers {
    private final Activation activation;
    private final Map<String, Armed> armed = new HashMap<>();

    /**
     * A timer's request; with a period it comes again and again. The next one is armed when this one is handled, so never more than
     * one of a timer is on its way, however long the entity is busy.
     */
    record Fired(String key, Object request, @Nullable Duration period) {}

    private record Armed(Fired fired, Cancellable timer) {}

    RunningTimers(Activation activation) {
        this.activation = activation;
    }

    /** Starts one, in place of any with the same key. */
    void arm(Fired fired, Duration delay) {
        Armed before = armed.put(fired.key(), new Armed(fired, activation.later(delay, fired)));
        if (before != null) {
            before.timer().cancel();
        }
    }

    /** Returns false if the timer was cancelled or replaced while its request waited. */
    @SuppressWarnings("ReferenceEquality") // the timer's own request, not one like it
    boolean isArmed(Fired fired) {
        Armed present = armed.get(fired.key());
        return present != null && present.fired() == fired;
    }

    /** Arms a periodic timer for its next run, or removes a one-time timer. */
    void rearmOrRemove(Fired fired) {
        if (fired.period() != null) {
            arm(fired, fired.period());
        } else {
            activation.wasInUse();
            armed.remove(fired.key());
        }
    }

    void cancel(String key) {
        Armed present = armed.remove(key);
        if (present != null) {
            activation.wasInUse();
            present.timer().cancel();
        }
    }

    void cancelAll() {
        activation.wasInUse();
        armed.values().forEach(each -> each.timer().cancel());
        armed.clear();
    }

    /** May be called by any thread, which may be told what was. */
    boolean isEmpty() {
        return armed.isEmpty();
    }
}
