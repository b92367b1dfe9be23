package dev.muster.sharding.testkit;

import dev.muster.sharding.EntityKit;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The virtual clock of an {@link EntityKit} and the tasks that are scheduled on it. Each task has a key, and scheduling
 * a task replaces any other with the same key.
 */
final class KitScheduler {
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    private final Map<Object, ScheduledTask> tasks = new LinkedHashMap<>();
    private Instant now = START;

    /** A task that runs at {@code dueAt}. It repeats if it has a period, and otherwise runs once. */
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

    /**
     * Returns whether the entity has a running timer. Entity timers have string keys, and the kit's own tasks have keys
     * of other types.
     */
    boolean hasEntityTimers() {
        return tasks.keySet().stream().anyMatch(String.class::isInstance);
    }

    /**
     * Cancels the tasks of the current entity instance. The timeouts of the test's asks remain, because a caller keeps
     * waiting across a restart.
     */
    void cancelAllExceptAskTimeouts() {
        tasks.keySet().removeIf(key -> !(key instanceof KitPendingAsk));
    }

    /** Cancels the tasks of the current entity instance and sets the clock, possibly to an earlier time. */
    void resetTo(Instant time) {
        cancelAllExceptAskTimeouts();
        now = time;
    }

    /** Advances the clock and runs the tasks that become due, in order of their due time. */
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
