package dev.muster.sharding.delivery;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.delivery.WakeupEntries.Entry;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * When the entities of one shard are to come into memory by themselves. It is a hint: an entity that has nothing to do then says so. But an entity is here
 * before it stores that it has something to do later, and an entry goes only when the entity itself says when it is wanted next: it has read then what is
 * stored, and nobody else can store anything for it any more.
 *
 * <pre>
 *   enter: WAITING --take: it is time--&gt; WOKEN --next: it has said when--&gt; WAITING, or gone
 *             ^                             |
 *             +------ no answer in time ----+
 * </pre>
 *
 * <p>Not thread safe: an actor owns it.
 */
@Pure
public final class WakeupSchedule {
    /** For an entity that need not come. */
    public static final long NEVER = Long.MAX_VALUE;

    /** An entity that has said nothing for so long is woken again. */
    static final long ACTIVATION_TIMEOUT_MILLIS = 30_000;

    private static final int MIN_WRITES_BETWEEN_SNAPSHOTS = 1000;

    private final Map<String, Entry> byId = new HashMap<>();
    private final TreeSet<Entry> byTime =
            new TreeSet<>(Comparator.comparingLong(Entry::wakeupMillis).thenComparing(Entry::entityId));
    /** Until when each may say something, the first one first. */
    private final Map<String, Long> activationDeadlines = new LinkedHashMap<>();

    /** An entity is to come at a time, or sooner. True if that is new, so that it must be stored. What is stored of one that was woken is past. */
    boolean register(String entityId, long wakeupMillis) {
        Entry previous = byId.get(entityId);
        if (previous != null
                && (previous.wakeupMillis() <= wakeupMillis || activationDeadlines.containsKey(entityId))) {
            return false;
        }
        putEntry(new Entry(entityId, wakeupMillis));
        return true;
    }

    /** An entity in memory says when it is to come next. True if that is new. */
    boolean reschedule(String entityId, long wakeupMillis) {
        activationDeadlines.remove(entityId);
        Entry previous = byId.get(entityId);
        putEntry(new Entry(entityId, wakeupMillis));
        return previous == null ? wakeupMillis != NEVER : previous.wakeupMillis() != wakeupMillis;
    }

    /** Takes what is stored. */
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

    /** The next entity whose time has come; null if there is none. It counts as woken, and comes again unless it says something. */
    @Nullable
    String takeNextDue(long nowMillis) {
        if (nextWakeupMillis() > nowMillis) {
            return null;
        }
        String entityId = byTime.first().entityId();
        putEntry(new Entry(entityId, nowMillis + ACTIVATION_TIMEOUT_MILLIS));
        activationDeadlines.remove(entityId); // it is the last one now
        activationDeadlines.put(entityId, nowMillis + ACTIVATION_TIMEOUT_MILLIS);
        return entityId;
    }

    /** An entity could not do what is due. If it was woken, it comes again after a while. */
    void onActivationFailed(String entityId) {
        activationDeadlines.remove(entityId);
    }

    /** When the next one is to come; {@link #NEVER} if none is. */
    long nextWakeupMillis() {
        return byTime.isEmpty() ? NEVER : byTime.first().wakeupMillis();
    }

    /** How many were woken, and may still say something. */
    int countPendingActivations(long nowMillis) {
        Iterator<Long> deadlines = activationDeadlines.values().iterator();
        while (deadlines.hasNext() && deadlines.next() <= nowMillis) {
            deadlines.remove();
        }
        return activationDeadlines.size();
    }

    /** How many are to come. */
    int size() {
        return byId.size();
    }

    /** After how many writes all of them are to be stored together: so that costs no more than the writes, however many they are. */
    int writesBetweenSnapshots() {
        return Math.max(MIN_WRITES_BETWEEN_SNAPSHOTS, byId.size());
    }

    /** All of them, to be stored. */
    List<Entry> allEntries() {
        return List.copyOf(byTime);
    }
}
