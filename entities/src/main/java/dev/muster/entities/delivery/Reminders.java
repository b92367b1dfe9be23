package dev.muster.entities.delivery;

import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.delivery.DeliveryEntry.ReminderRemoved;
import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.ArrayList;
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

    private static final Comparator<ScheduledAttempt> BY_TIME = Comparator.comparingLong(ScheduledAttempt::atMillis)
            .thenComparing(attempt -> attempt.reminder().name());

    /** The earliest attempt, or null if there is none. */
    private @Nullable ScheduledAttempt first;
    /** All attempts. Null until there are two, because most entities have one and the index is 300 bytes. */
    private @Nullable Index index;

    private record ScheduledAttempt(Reminder reminder, long atMillis) {}

    private static final class Index {
        final Map<String, ScheduledAttempt> byName = new HashMap<>();
        final TreeSet<ScheduledAttempt> byTime = new TreeSet<>(BY_TIME);

        void add(ScheduledAttempt attempt) {
            byName.put(attempt.reminder().name(), attempt);
            byTime.add(attempt);
        }
    }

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
        if (index == null && first != null) {
            index = new Index();
            index.add(first);
        }
        if (index == null) {
            first = attempt;
        } else {
            index.add(attempt);
            first = index.byTime.first();
        }
    }

    private void remove(String name) {
        ScheduledAttempt previous = find(name);
        if (previous == null) {
            return;
        }
        if (index != null) {
            index.byName.remove(name);
            index.byTime.remove(previous);
        }
        first = index == null || index.byTime.isEmpty() ? null : index.byTime.first();
    }

    private @Nullable ScheduledAttempt find(String name) {
        if (index != null) {
            return index.byName.get(name);
        }
        return first != null && first.reminder().name().equals(name) ? first : null;
    }

    private Collection<ScheduledAttempt> attemptsByTime() {
        if (index != null) {
            return index.byTime;
        }
        return first == null ? List.of() : List.of(first);
    }

    /** Returns the reminder that has been due the longest, or null if none is due. */
    public @Nullable Reminder firstDue(long nowMillis) {
        return first == null || first.atMillis() > nowMillis ? null : first.reminder();
    }

    /** Returns the time of the next attempt, or {@link Long#MAX_VALUE} if there is none. */
    public long nextAttemptMillis() {
        return first == null ? Long.MAX_VALUE : first.atMillis();
    }

    /** Returns the time of the next attempt of each postponed reminder. */
    Map<Reminder, Long> postponedAttemptTimes() {
        Map<Reminder, Long> postponed = new LinkedHashMap<>();
        for (ScheduledAttempt attempt : attemptsByTime()) {
            if (attempt.atMillis() != attempt.reminder().dueMillis()) {
                postponed.put(attempt.reminder(), attempt.atMillis());
            }
        }
        return postponed;
    }

    /** Returns whether the reminder exists and has not been replaced. */
    public boolean contains(Reminder reminder) {
        ScheduledAttempt attempt = find(reminder.name());
        return attempt != null && attempt.reminder().equals(reminder);
    }

    /** Returns the reminder with this name, or null if there is none. */
    public @Nullable Reminder findByName(String name) {
        ScheduledAttempt attempt = find(name);
        return attempt == null ? null : attempt.reminder();
    }

    /** Returns whether a reminder with this name exists. */
    public boolean contains(String name) {
        return find(name) != null;
    }

    /** Returns all reminders, ordered by their next attempt. */
    public Collection<Reminder> all() {
        List<Reminder> all = new ArrayList<>(size());
        for (ScheduledAttempt attempt : attemptsByTime()) {
            all.add(attempt.reminder());
        }
        return all;
    }

    public int size() {
        return index != null ? index.byName.size() : first == null ? 0 : 1;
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
