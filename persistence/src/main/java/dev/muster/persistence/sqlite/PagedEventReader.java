package dev.muster.persistence.sqlite;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.sqlite.EventTable.ReplayRange;
import java.sql.SQLException;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.serialization.Serialization;
import org.jspecify.annotations.Nullable;

/**
 * Reads the events of entities for readers that take them page by page, as followers do. There is one for each file.
 *
 * <p>An entity's events are linked backward, so each page would have to follow the links from the newest event. When a
 * reader stops after such a long walk, this class notes waypoints along the chain, from which later reads of any reader
 * start. Unlike a {@linkplain ResumableReplay recovery}, these readers keep no state between their pages, and the entity
 * may be written or erased meanwhile.
 *
 * <p>Ordinals are never reused, so a waypoint is either right or missing. But a deletion removes its rows in batches,
 * and a waypoint could lead past the tombstone to those that remain. That is harmless for retention. It must not happen
 * after an erasure, so waypoints count only in the generation in which they were noted. Thread safe.
 */
final class PagedEventReader {
    private static final long WAYPOINT_SPACING = 256;

    /** About 4 MB, for 12 million events. The entity that was read last keeps its waypoints even beyond this. */
    private static final int MAX_WAYPOINTS = 50_000;

    /** By persistence id, least recently used first. */
    @GuardedBy("this")
    private final Map<String, Waypoints> cache = new LinkedHashMap<>(16, 0.75f, true);

    @GuardedBy("this")
    private int waypointCount;

    private record Waypoints(long generation, NavigableMap<Long, Long> ordinalsBySequenceNr) {}

    /**
     * Passes the undeleted events in an inclusive range to a consumer, in order.
     *
     * @return what the consumer threw to end the read, or null. It is returned, because a failed read would close its
     *     connection
     */
    @Nullable
    CancellationException read(
            JournalConnection db,
            Serialization serialization,
            String persistenceId,
            long fromSequenceNr,
            long toSequenceNr,
            Consumer<PersistentRepr> consumer)
            throws SQLException {
        long head = db.queryLong("SELECT last_sequence_nr FROM entity WHERE persistence_id = ?", persistenceId);
        long generation = head / JournalGenerations.SPAN;
        NavigableMap<Long, Long> waypoints = find(persistenceId, generation);
        long from = fromSequenceNr;
        while (true) {
            Map.Entry<Long, Long> start = waypoints.ceilingEntry(from);
            if (start != null && !EventTable.isKept(db, start.getValue())) {
                remove(persistenceId);
                start = null;
            }
            long to = start == null ? toSequenceNr : Math.min(toSequenceNr, start.getKey());
            ReplayRange segment = new ReplayRange(persistenceId, from, to, Long.MAX_VALUE);
            try {
                EventTable.replaySkippingDeleted(
                        db, serialization, segment, start == null ? 0 : start.getValue(), consumer);
            } catch (CancellationException interruption) {
                if ((start == null ? head : start.getKey()) - from > 2 * WAYPOINT_SPACING) {
                    put(
                            persistenceId,
                            new Waypoints(
                                    generation, EventTable.findWaypoints(db, persistenceId, from, WAYPOINT_SPACING)));
                }
                return interruption;
            }
            if (to == toSequenceNr) {
                return null;
            }
            from = to + 1;
        }
    }

    private synchronized NavigableMap<Long, Long> find(String persistenceId, long generation) {
        Waypoints known = cache.get(persistenceId);
        return known != null && known.generation() == generation
                ? known.ordinalsBySequenceNr()
                : Collections.emptyNavigableMap();
    }

    private synchronized void put(String persistenceId, Waypoints waypoints) {
        remove(persistenceId);
        int count = waypoints.ordinalsBySequenceNr().size();
        if (count == 0) {
            return;
        }
        waypointCount += count;
        for (Iterator<Waypoints> oldest = cache.values().iterator();
                waypointCount > MAX_WAYPOINTS && oldest.hasNext(); ) {
            waypointCount -= oldest.next().ordinalsBySequenceNr().size();
            oldest.remove();
        }
        cache.put(persistenceId, waypoints);
    }

    private synchronized void remove(String persistenceId) {
        Waypoints removed = cache.remove(persistenceId);
        if (removed != null) {
            waypointCount -= removed.ordinalsBySequenceNr().size();
        }
    }
}
