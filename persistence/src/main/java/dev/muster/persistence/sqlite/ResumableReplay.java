package dev.muster.persistence.sqlite;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.sqlite.EventTable.ReplayRange;
import java.sql.SQLException;
import java.util.Collections;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.serialization.Serialization;
import org.jspecify.annotations.Nullable;

/**
 * The reads of one recovery. An entity's events are linked backward, so a read would have to follow the links from the
 * newest event, and a long history would take time quadratic in its pages. The second read therefore notes waypoints
 * along the chain, from which the later ones start. Thread safe.
 */
final class ResumableReplay {
    private static final long WAYPOINT_SPACING = 2048;

    private final Serialization serialization;

    @GuardedBy("this")
    private boolean hasRead;

    /** Ordinals by sequence number. Null before the second read. */
    @GuardedBy("this")
    private @Nullable NavigableMap<Long, Long> waypoints;

    private long deliveredCount;

    ResumableReplay(Serialization serialization) {
        this.serialization = serialization;
    }

    /**
     * The result of a read.
     *
     * @param interruption what the consumer threw to end the read. It is returned, because a failed read would close
     *     its connection.
     */
    record Outcome(boolean hasReachedEnd, @Nullable CancellationException interruption) {}

    synchronized Outcome read(JournalConnection db, ReplayRange range, Consumer<PersistentRepr> consumer)
            throws SQLException {
        if (hasRead && waypoints == null) {
            waypoints = EventTable.findWaypoints(db, range.persistenceId(), range.fromSequenceNr(), WAYPOINT_SPACING);
        }
        hasRead = true;
        deliveredCount = 0;
        try {
            readSegments(db, range, waypoints == null ? Collections.emptyNavigableMap() : waypoints, event -> {
                consumer.accept(event);
                deliveredCount++;
            });
        } catch (CancellationException interruption) {
            return new Outcome(false, interruption);
        }
        return new Outcome(deliveredCount < range.maxEvents(), null);
    }

    private void readSegments(
            JournalConnection db, ReplayRange range, NavigableMap<Long, Long> starts, Consumer<PersistentRepr> consumer)
            throws SQLException {
        long from = range.fromSequenceNr();
        long to;
        do {
            Map.Entry<Long, Long> waypoint = starts.ceilingEntry(from);
            to = waypoint == null ? range.toSequenceNr() : Math.min(range.toSequenceNr(), waypoint.getKey());
            ReplayRange segment = new ReplayRange(range.persistenceId(), from, to, range.maxEvents() - deliveredCount);
            EventTable.replay(db, serialization, segment, waypoint == null ? 0 : waypoint.getValue(), consumer);
            from = to + 1;
        } while (to < range.toSequenceNr() && deliveredCount < range.maxEvents());
    }
}
