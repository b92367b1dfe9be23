package dev.muster.sharding.entity;

import dev.muster.sharding.observation.TraceContext;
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

    /** Has the entity handle a timer's request, unless the timer was cancelled or replaced while that waited. */
    @SuppressWarnings("ReferenceEquality") // the timer's own request, not one like it
    void deliver(Fired fired, EntityInstance to) {
        Armed present = armed.get(fired.key());
        if (present == null || present.fired() != fired) {
            return;
        }
        if (!to.mayAct()) {
            arm(fired, Admission.PAUSE);
            return;
        }
        if (fired.period() != null) {
            arm(fired, fired.period());
        } else {
            activation.wasInUse();
            armed.remove(fired.key());
        }
        Object request = fired.request();
        to.react(
                fired,
                to.decide(
                        request.getClass(),
                        TraceContext.NONE,
                        () -> to.behavior().receive(request)));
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
