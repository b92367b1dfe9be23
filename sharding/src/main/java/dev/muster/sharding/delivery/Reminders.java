package dev.muster.sharding.delivery;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.delivery.LedgerEntry.Reminder;
import dev.muster.sharding.delivery.LedgerEntry.Unneeded;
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
 * postponed in memory only, so that it does not block the ones behind it. Not thread safe.
 */
@Pure
public final class Reminders {
    /** The maximum number of reminders per entity. */
    public static final int MOST = 1000;
    /** The delay before a failed reminder is tried again. */
    public static final Duration FAILED_PAUSE = Duration.ofSeconds(30);

    private final Map<String, Attempt> byName = new HashMap<>();
    private final TreeSet<Attempt> byTime = new TreeSet<>(Comparator.comparingLong(Attempt::atMillis)
            .thenComparing(attempt -> attempt.reminder().name()));

    private record Attempt(Reminder reminder, long atMillis) {}

    /** Applies a stored entry. */
    void add(LedgerEntry stored) {
        if (stored instanceof Reminder reminder) {
            schedule(reminder, reminder.dueMillis());
        } else if (stored instanceof Unneeded unneeded) {
            remove(unneeded.name());
        }
    }

    /** Moves the next attempt, but never before the due time. Ignores a reminder that was replaced or canceled. */
    public void retryAt(Reminder reminder, long atMillis) {
        if (has(reminder)) {
            schedule(reminder, Math.max(atMillis, reminder.dueMillis()));
        }
    }

    private void schedule(Reminder reminder, long atMillis) {
        remove(reminder.name());
        Attempt attempt = new Attempt(reminder, atMillis);
        byName.put(reminder.name(), attempt);
        byTime.add(attempt);
    }

    private void remove(String name) {
        Attempt before = byName.remove(name);
        if (before != null) {
            byTime.remove(before);
        }
    }

    /** Returns the reminder that has been ready to fire for longest, or null if none is ready. */
    public @Nullable Reminder firstDue(long nowMillis) {
        return nextMillis() > nowMillis ? null : byTime.first().reminder();
    }

    /** Returns the time of the next attempt, or {@link Long#MAX_VALUE} if there is none. */
    public long nextMillis() {
        return byTime.isEmpty() ? Long.MAX_VALUE : byTime.first().atMillis();
    }

    /** Returns the time of the next attempt of each postponed reminder. */
    Map<Reminder, Long> postponed() {
        Map<Reminder, Long> postponed = new LinkedHashMap<>();
        for (Attempt attempt : byTime) {
            if (attempt.atMillis() != attempt.reminder().dueMillis()) {
                postponed.put(attempt.reminder(), attempt.atMillis());
            }
        }
        return postponed;
    }

    /** Returns whether the reminder exists and has not been replaced. */
    public boolean has(Reminder reminder) {
        Attempt attempt = byName.get(reminder.name());
        return attempt != null && attempt.reminder().equals(reminder);
    }

    /** Returns whether a reminder with this name exists. */
    public boolean has(String name) {
        return byName.containsKey(name);
    }

    /** Returns all reminders, the next one first. */
    public Collection<Reminder> all() {
        return byTime.stream().map(Attempt::reminder).toList();
    }

    public int size() {
        return byName.size();
    }

    /** Returns how many reminders there would be after a write with these entries. */
    public int sizeAfter(List<LedgerEntry> entries) {
        Set<String> added = new HashSet<>();
        Set<String> removed = new HashSet<>();
        for (LedgerEntry entry : entries) {
            if (entry instanceof Reminder reminder) {
                removed.remove(reminder.name());
                added.add(reminder.name());
            } else if (entry instanceof Unneeded unneeded) {
                added.remove(unneeded.name());
                removed.add(unneeded.name());
            }
        }
        added.removeIf(this::has);
        removed.removeIf(name -> !has(name));
        return size() + added.size() - removed.size();
    }
}
