package dev.muster.sharding.delivery;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.delivery.DeliveryEntry.Reminder;
import dev.muster.sharding.delivery.DeliveryEntry.ReminderRemoved;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The reminders of one entity, ordered by the time of their next attempt. A reminder that failed or has to wait is
 * postponed so that it does not block the ones behind it. Postponements are kept only in memory. Not thread safe.
 */
@Pure
public final class Reminders {
    /** The maximum number of reminders per entity. */
    public static final int MAX_REMINDERS = 1000;
    /** The delay before a failed reminder is tried again. */
    public static final Duration RETRY_DELAY = Duration.ofSeconds(30);

    private final Map<String, ScheduledAttempt> byName = new HashMap<>();
    private final TreeSet<ScheduledAttempt> byTime = new TreeSet<>(Comparator.comparingLong(ScheduledAttempt::atMillis)
            .thenComparing(attempt -> attempt.reminder().name()));

    private record ScheduledAttempt(Reminder reminder, long atMillis) {}

    /** Applies a stored entry. */
    void apply(DeliveryEntry entry) {
        if (entry instanceof Reminder reminder) {
            schedule(reminder, reminder.dueMillis());
        } else if (entry instanceof ReminderRemoved removal) {
            remove(removal.name());
        }
    }

    /** Moves the next attempt, but never before the due time. Ignores a reminder that was replaced or canceled. */
    public void postponeUntil(Reminder reminder, long atMillis) {
        if (contains(reminder)) {
            schedule(reminder, Math.max(atMillis, reminder.dueMillis()));
        }
    }

    private void schedule(Reminder reminder, long atMillis) {
        remove(reminder.name());
        ScheduledAttempt attempt = new ScheduledAttempt(reminder, atMillis);
        byName.put(reminder.name(), attempt);
        byTime.add(attempt);
    }

    private void remove(String name) {
        ScheduledAttempt previous = byName.remove(name);
        if (previous != null) {
            byTime.remove(previous);
        }
    }

    /** Returns the reminder that has been due the longest, or null if none is due. */
    public @Nullable Reminder firstDue(long nowMillis) {
        return nextAttemptMillis() > nowMillis ? null : byTime.first().reminder();
    }

    /** Returns the time of the next attempt, or {@link Long#MAX_VALUE} if there is none. */
    public long nextAttemptMillis() {
        return byTime.isEmpty() ? Long.MAX_VALUE : byTime.first().atMillis();
    }

    /** Returns the time of the next attempt of each postponed reminder. */
    Map<Reminder, Long> postponedAttemptTimes() {
        Map<Reminder, Long> postponed = new LinkedHashMap<>();
        for (ScheduledAttempt attempt : byTime) {
            if (attempt.atMillis() != attempt.reminder().dueMillis()) {
                postponed.put(attempt.reminder(), attempt.atMillis());
            }
        }
        return postponed;
    }

    /** Returns whether the reminder exists and has not been replaced. */
    public boolean contains(Reminder reminder) {
        ScheduledAttempt attempt = byName.get(reminder.name());
        return attempt != null && attempt.reminder().equals(reminder);
    }

    /** Returns whether a reminder with this name exists. */
    public boolean contains(String name) {
        return byName.containsKey(name);
    }

    /** Returns all reminders, ordered by their next attempt. */
    public Collection<Reminder> all() {
        return byTime.stream().map(ScheduledAttempt::reminder).toList();
    }

    public int size() {
        return byName.size();
    }

    /** Returns how many reminders there would be after a write with these entries. */
    public int sizeAfter(List<DeliveryEntry> entries) {
        Set<String> added = new HashSet<>();
        Set<String> removed = new HashSet<>();
        for (DeliveryEntry entry : entries) {
            if (entry instanceof Reminder reminder) {
                removed.remove(reminder.name());
                added.add(reminder.name());
            } else if (entry instanceof ReminderRemoved removal) {
                added.remove(removal.name());
                removed.add(removal.name());
            }
        }
        added.removeIf(this::contains);
        removed.removeIf(name -> !contains(name));
        return size() + added.size() - removed.size();
    }
}
