package dev.muster.sharding.limit;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.spi.WorkflowOrigin;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides the places in a {@link PermitQueue}, so that the turns go to workflows that can finish.
 *
 * <p>The oldest workflow goes first, with all its branches and children. Once the queue is longer than a deadline, the
 * oldest workflow that has had no turn is also the one with the least time left, so it would be started and then
 * compensated. When a waiting call misses its deadline, deadlines of that length therefore count as <em>overloaded</em>.
 * Workflows that have such a deadline and have had no turn then go last, and the one with the most time left leads them.
 * Not thread safe.
 */
@Pure
final class QueueOrder {
    /** Beyond this number, the least recently seen workflow counts as not having had a turn. */
    private static final int MAX_STARTED = 10_000;

    private static final int MAX_OVERLOADS = 1000;

    private final Map<Long, Place> started = new LinkedHashMap<>(16, 0.75f, true);

    /** When each overload ends, by the length of the deadline. */
    private final Map<Long, Long> overloadEndNanos = new HashMap<>();

    private long startCount;
    private long latestStartedMillis;

    /** Lower places go first. The second number keeps workflows of the same millisecond apart. */
    record Place(long millis, long startNumber) {
        static final Comparator<Place> ORDER =
                Comparator.comparingLong(Place::millis).thenComparingLong(Place::startNumber);
    }

    Place placeOf(long nowNanos, long sinceMillis, @Nullable WorkflowOrigin origin) {
        Place start = origin == null ? null : started.get(origin.run());
        if (start != null) {
            return new Place(Math.max(sinceMillis, start.millis()), start.startNumber());
        }
        return new Place(
                origin != null && isOverloaded(nowNanos, origin)
                        ? Long.MAX_VALUE - origin.deadlineMillis()
                        : sinceMillis,
                Long.MAX_VALUE);
    }

    /** Returns whether this is the workflow's first turn, which changes the places of its other calls. */
    boolean onTurn(long nowNanos, WorkflowOrigin origin) {
        if (started.get(origin.run()) != null) {
            return false;
        }
        latestStartedMillis = Math.max(latestStartedMillis, origin.sinceMillis());
        // In an overload, an older workflow gets only a spare turn, which must not put it ahead of those under way.
        started.put(
                origin.run(),
                new Place(isOverloaded(nowNanos, origin) ? latestStartedMillis : origin.sinceMillis(), startCount++));
        if (started.size() > MAX_STARTED) {
            started.remove(started.keySet().iterator().next());
        }
        return true;
    }

    /** Notes that a call has left without a turn. Returns whether an overload has begun, which changes places. */
    boolean onLeft(long nowNanos, long nowMillis, WorkflowOrigin origin) {
        long skewMillis = origin.timeoutMillis() / 10;
        if (!origin.hasDeadline() || nowMillis < origin.deadlineMillis() - skewMillis) {
            return false;
        }
        boolean isNew = !isOverloaded(nowNanos, origin);
        overloadEndNanos.values().removeIf(endNanos -> endNanos <= nowNanos);
        if (isNew && overloadEndNanos.size() >= MAX_OVERLOADS) {
            return false;
        }
        // While the overload lasts, another call misses its deadline within that time.
        long lengthNanos = Math.min(TimeUnit.MILLISECONDS.toNanos(2 * origin.timeoutMillis()), Long.MAX_VALUE / 2);
        overloadEndNanos.put(origin.timeoutMillis(), nowNanos + lengthNanos);
        return isNew;
    }

    private boolean isOverloaded(long nowNanos, WorkflowOrigin origin) {
        return origin.hasDeadline() && nowNanos < overloadEndNanos.getOrDefault(origin.timeoutMillis(), 0L);
    }
}
