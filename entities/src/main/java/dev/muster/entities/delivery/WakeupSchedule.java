package dev.muster.entities.delivery;

import dev.muster.entities.delivery.WakeupEntries.Entry;
import dev.muster.membership.wire.Pure;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The times at which the entities of one shard must be activated to fire a reminder or resend an outbox message.
 *
 * <p>The schedule may contain unnecessary entries: an entity that is activated with nothing to do simply reports that.
 * It must never lack an entry, however. An entity therefore registers before it stores future work, and an entry is
 * postponed or removed only when the entity itself reports its next wake-up time. At that point the entity has
 * recovered its stored state, and no other instance can write for it anymore.
 *
 * <pre>
 *   register: WAITING --takeNextDue--&gt; ACTIVATED --reschedule--&gt; WAITING, or removed
 *                ^                         |
 *                +--- no report in time ---+
 * </pre>
 *
 * <p>Not thread safe; {@link WakeupScheduleActor} owns it.
 */
@Pure
public final class WakeupSchedule {
    /** The wake-up time of an entity that needs no activation. */
    public static final long NEVER = Long.MAX_VALUE;

    /** An activated entity that has not reported its next wake-up time within this period is activated again. */
    static final long ACTIVATION_TIMEOUT_MILLIS = 30_000;

    private static final int MIN_WRITES_BETWEEN_SNAPSHOTS = 1000;

    private final Map<String, Entry> byId = new HashMap<>();
    private final TreeSet<Entry> byTime =
            new TreeSet<>(Comparator.comparingLong(Entry::wakeupMillis).thenComparing(Entry::entityId));
    /** The deadline by which each activated entity must report back, earliest first. */
    private final Map<String, Long> activationDeadlines = new LinkedHashMap<>();

    /**
     * Returns whether an entity is activated no later than the given time. That is true of an entity with a pending
     * activation, because its stored wake-up time is already in the past.
     */
    boolean covers(String entityId, long wakeupMillis) {
        Entry entry = byId.get(entityId);
        return entry == null
                ? wakeupMillis == NEVER
                : entry.wakeupMillis() <= wakeupMillis || activationDeadlines.containsKey(entityId);
    }

    /**
     * Ensures that an entity is activated no later than the given time. Returns whether the schedule changed and must
     * be stored.
     */
    boolean register(String entityId, long wakeupMillis) {
        if (covers(entityId, wakeupMillis)) {
            return false;
        }
        putEntry(new Entry(entityId, wakeupMillis));
        return true;
    }

    /**
     * Sets the next wake-up time that an active entity has reported, replacing any other. Returns whether the schedule
     * changed.
     */
    boolean reschedule(String entityId, long wakeupMillis) {
        activationDeadlines.remove(entityId);
        Entry previous = byId.get(entityId);
        putEntry(new Entry(entityId, wakeupMillis));
        return previous == null ? wakeupMillis != NEVER : previous.wakeupMillis() != wakeupMillis;
    }

    /** Sets an entity's entry unconditionally, or removes it if its time is {@link #NEVER}. */
    void putEntry(Entry entry) {
        Entry previous = byId.remove(entry.entityId());
        if (previous != null) {
            byTime.remove(previous);
        }
        if (entry.wakeupMillis() != NEVER) {
            byId.put(entry.entityId(), entry);
            byTime.add(entry);
        }
    }

    /**
     * Returns the id of the next entity that is due, or null if there is none. The entity's activation is then pending,
     * and it becomes due again if it does not report back in time.
     */
    @Nullable
    String takeNextDue(long nowMillis) {
        if (nextWakeupMillis() > nowMillis) {
            return null;
        }
        String entityId = byTime.first().entityId();
        putEntry(new Entry(entityId, nowMillis + ACTIVATION_TIMEOUT_MILLIS));
        activationDeadlines.remove(
                entityId); // Remove first, so that the entry moves to the end of the insertion order.
        activationDeadlines.put(entityId, nowMillis + ACTIVATION_TIMEOUT_MILLIS);
        return entityId;
    }

    /**
     * Ends the pending activation of an entity that failed to do its due work. Its entry remains, so it is activated
     * again later.
     */
    void onActivationFailed(String entityId) {
        activationDeadlines.remove(entityId);
    }

    /** Returns the entities that are due by the given time. */
    List<String> findDueBy(long millis) {
        return byTime.stream()
                .takeWhile(entry -> entry.wakeupMillis() <= millis)
                .map(Entry::entityId)
                .toList();
    }

    /** Returns the earliest wake-up time, or {@link #NEVER} if the schedule is empty. */
    long nextWakeupMillis() {
        return byTime.isEmpty() ? NEVER : byTime.first().wakeupMillis();
    }

    /**
     * Returns the number of activated entities that have not reported back yet, after dropping those whose deadline has
     * passed.
     */
    int countPendingActivations(long nowMillis) {
        Iterator<Long> deadlines = activationDeadlines.values().iterator();
        while (deadlines.hasNext() && deadlines.next() <= nowMillis) {
            deadlines.remove();
        }
        return activationDeadlines.size();
    }

    int size() {
        return byId.size();
    }

    /**
     * Returns the number of journal writes after which to save a snapshot. It grows with the schedule, so that
     * snapshots cost a constant amount per write. It stays below the schedule's size, or a growing schedule would never
     * reach it.
     */
    int writesBetweenSnapshots() {
        return Math.max(MIN_WRITES_BETWEEN_SNAPSHOTS, byId.size() / 4);
    }

    /** Returns the entries for a snapshot. An entity with a pending activation is due since it was activated. */
    List<Entry> allEntries() {
        return byTime.stream()
                .map(entry -> activationDeadlines.containsKey(entry.entityId())
                        ? new Entry(entry.entityId(), entry.wakeupMillis() - ACTIVATION_TIMEOUT_MILLIS)
                        : entry)
                .toList();
    }
}
