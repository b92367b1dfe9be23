package dev.muster.sharding.delivery;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.delivery.AgendaEntries.Entry;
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
public final class Agenda {
    /** For an entity that need not come. */
    public static final long NEVER = Long.MAX_VALUE;

    /** An entity that has said nothing for so long is woken again. */
    static final long PATIENCE_MILLIS = 30_000;

    private static final int LEAST_WRITES = 1000;

    private final Map<String, Entry> byId = new HashMap<>();
    private final TreeSet<Entry> byTime =
            new TreeSet<>(Comparator.comparingLong(Entry::wakeMillis).thenComparing(Entry::entityId));
    /** Until when each may say something, the first one first. */
    private final Map<String, Long> woken = new LinkedHashMap<>();

    /** An entity is to come at a time, or sooner. True if that is new, so that it must be stored. What is stored of one that was woken is past. */
    boolean enter(String entityId, long wakeMillis) {
        Entry before = byId.get(entityId);
        if (before != null && (before.wakeMillis() <= wakeMillis || woken.containsKey(entityId))) {
            return false;
        }
        put(new Entry(entityId, wakeMillis));
        return true;
    }

    /** An entity in memory says when it is to come next. True if that is new. */
    boolean next(String entityId, long wakeMillis) {
        woken.remove(entityId);
        Entry before = byId.get(entityId);
        put(new Entry(entityId, wakeMillis));
        return before == null ? wakeMillis != NEVER : before.wakeMillis() != wakeMillis;
    }

    /** Takes what is stored. */
    void put(Entry entry) {
        Entry before = byId.remove(entry.entityId());
        if (before != null) {
            byTime.remove(before);
        }
        if (entry.wakeMillis() != NEVER) {
            byId.put(entry.entityId(), entry);
            byTime.add(entry);
        }
    }

    /** The next entity whose time has come; null if there is none. It counts as woken, and comes again unless it says something. */
    @Nullable
    String take(long nowMillis) {
        if (nextMillis() > nowMillis) {
            return null;
        }
        String entityId = byTime.first().entityId();
        put(new Entry(entityId, nowMillis + PATIENCE_MILLIS));
        woken.remove(entityId); // it is the last one now
        woken.put(entityId, nowMillis + PATIENCE_MILLIS);
        return entityId;
    }

    /** An entity could not do what is due. If it was woken, it comes again after a while. */
    void failed(String entityId) {
        woken.remove(entityId);
    }

    /** When the next one is to come; {@link #NEVER} if none is. */
    long nextMillis() {
        return byTime.isEmpty() ? NEVER : byTime.first().wakeMillis();
    }

    /** How many were woken, and may still say something. */
    int woken(long nowMillis) {
        Iterator<Long> until = woken.values().iterator();
        while (until.hasNext() && until.next() <= nowMillis) {
            until.remove();
        }
        return woken.size();
    }

    /** How many are to come. */
    int size() {
        return byId.size();
    }

    /** After how many writes all of them are to be stored together: so that costs no more than the writes, however many they are. */
    int writesBetweenSnapshots() {
        return Math.max(LEAST_WRITES, byId.size());
    }

    /** All of them, to be stored. */
    List<Entry> all() {
        return List.copyOf(byTime);
    }
}
