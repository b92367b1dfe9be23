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
final class KitScheduler {
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    private final Map<Object, ScheduledTask> tasks = new LinkedHashMap<>();
    private Instant now = START;

    /** Something due; without a period it happens once. */
    private record ScheduledTask(Instant dueAt, @Nullable Duration period, Runnable action) {}

    Instant now() {
        return now;
    }

    void scheduleOnce(Object key, Duration delay, Runnable action) {
        tasks.put(key, new ScheduledTask(now.plus(delay), null, action));
    }

    void scheduleRepeating(Object key, Duration period, Runnable action) {
        tasks.put(key, new ScheduledTask(now.plus(period), period, action));
    }

    void cancel(Object key) {
        tasks.remove(key);
    }

    /** Whether the entity has a timer: those have names, what else is due has other keys. */
    boolean hasEntityTimers() {
        return tasks.keySet().stream().anyMatch(String.class::isInstance);
    }

    /** Ends all that the entity has under way. Whoever asked it waits on. */
    void cancelAllExceptAskTimeouts() {
        tasks.keySet().removeIf(key -> !(key instanceof KitPendingAsk));
    }

    /** Begins anew at another time. */
    void resetTo(Instant time) {
        cancelAllExceptAskTimeouts();
        now = time;
    }

    /** Lets time pass; what falls due happens in order. */
    void advance(Duration duration) {
        Instant end = now.plus(duration);
        for (Optional<Object> next = findNextDueKey(end); next.isPresent(); next = findNextDueKey(end)) {
            runTask(next.get());
        }
        now = end;
    }

    private Optional<Object> findNextDueKey(Instant end) {
        return tasks.entrySet().stream()
                .filter(task -> !task.getValue().dueAt().isAfter(end))
                .min(Comparator.comparing(task -> task.getValue().dueAt()))
                .map(Map.Entry::getKey);
    }

    private void runTask(Object key) {
        ScheduledTask task = tasks.remove(key);
        if (task == null) {
            throw new AssertionError("no task is scheduled under the key " + key);
        }
        now = task.dueAt();
        if (task.period() != null) {
            tasks.put(key, new ScheduledTask(now.plus(task.period()), task.period(), task.action()));
        }
        task.action().run();
    }
}
