package dev.muster.sharding.testkit;

import dev.muster.sharding.EntityKit;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The virtual time of an {@link EntityKit}, and what is due in it. */
final class KitTime {
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    private final Map<Object, Timer> timers = new LinkedHashMap<>();
    private Instant now = START;

    /** Something due; without a period it happens once. */
    private record Timer(Instant due, @Nullable Duration period, Runnable action) {}

    Instant now() {
        return now;
    }

    void after(Object key, Duration delay, Runnable action) {
        timers.put(key, new Timer(now.plus(delay), null, action));
    }

    void every(Object key, Duration period, Runnable action) {
        timers.put(key, new Timer(now.plus(period), period, action));
    }

    void cancel(Object key) {
        timers.remove(key);
    }

    /** Whether the entity has a timer: those have names, what else is due has other keys. */
    boolean hasTimers() {
        return timers.keySet().stream().anyMatch(String.class::isInstance);
    }

    /** Ends all that the entity has under way. Whoever asked it waits on. */
    void clear() {
        timers.keySet().removeIf(key -> !(key instanceof KitCaller));
    }

    /** Begins anew at another time. */
    void startAt(Instant time) {
        clear();
        now = time;
    }

    /** Lets time pass; what falls due happens in order. */
    void advance(Duration duration) {
        Instant end = now.plus(duration);
        for (Optional<Object> next = nextDue(end); next.isPresent(); next = nextDue(end)) {
            fire(next.get());
        }
        now = end;
    }

    private Optional<Object> nextDue(Instant end) {
        return timers.entrySet().stream()
                .filter(timer -> !timer.getValue().due().isAfter(end))
                .min(Comparator.comparing(timer -> timer.getValue().due()))
                .map(Map.Entry::getKey);
    }

    private void fire(Object key) {
        Timer timer = timers.remove(key);
        if (timer == null) {
            throw new AssertionError("no timer " + key);
        }
        now = timer.due();
        if (timer.period() != null) {
            timers.put(key, new Timer(now.plus(timer.period()), timer.period(), timer.action()));
        }
        timer.action().run();
    }
}
