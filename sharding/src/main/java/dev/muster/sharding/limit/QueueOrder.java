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
 * <p>The oldest workflow goes first, with all its branches and children. A large one goes to the back after every
 * {@link #TURNS_IN_A_ROW} turns, unless its deadline is near, so that it does not block all others until it ends.
 *
 * <p>Once the queue is longer than a deadline, the oldest workflow that has had no turn is also the one with the least
 * time left, so it would be started and then compensated. When a waiting call misses its deadline, deadlines of that
 * length therefore count as <em>overloaded</em>. The workflows that have such a deadline and have had no turn then share
 * the place of the oldest of them, and the one with the most time left leads them. Not thread safe.
 */
@Pure
final class QueueOrder {
    static final int TURNS_IN_A_ROW = 32;

    /** Beyond this number, the least recently seen workflow counts as not having had a turn. */
    private static final int MAX_STARTED = 10_000;

    private static final int MAX_OVERLOADS = 1000;

    private final Map<Long, Started> started = new LinkedHashMap<>(16, 0.75f, true);

    /** By the length of the deadline. */
    private final Map<Long, Overload> overloads = new HashMap<>();

    private long startCount;
    private long newestMillis;

    /** Lower places go first. Among those of one millisecond, workflows that have had a turn lead. */
    record Place(long millis, long rank) {
        static final Comparator<Place> ORDER =
                Comparator.comparingLong(Place::millis).thenComparingLong(Place::rank);
    }

    /** A workflow that has had a turn. */
    private record Started(long sinceMillis, long firstTurnNanos, int turns, Place place) {}

    private record Overload(long placeMillis, long endNanos) {}

    Place placeOf(long nowNanos, long sinceMillis, @Nullable WorkflowOrigin origin) {
        newestMillis = Math.max(newestMillis, sinceMillis);
        Started start = origin == null ? null : started.get(origin.run());
        if (start != null) {
            boolean queuesAnew =
                    sinceMillis > Math.max(start.sinceMillis(), start.place().millis());
            return queuesAnew ? new Place(sinceMillis, start.place().rank()) : start.place();
        }
        Overload overload = origin == null ? null : findOverload(nowNanos, origin);
        return origin == null || overload == null
                ? new Place(sinceMillis, Long.MAX_VALUE)
                : new Place(overload.placeMillis(), Long.MAX_VALUE - origin.deadlineMillis());
    }

    /**
     * Notes a turn, and returns whether it changes the places of the workflow's other calls.
     *
     * @param queueNanos how long the calls that are waiting will take
     */
    boolean onTurn(long nowNanos, WorkflowOrigin origin, long queueNanos) {
        Started before = started.get(origin.run());
        Overload overload = findOverload(nowNanos, origin);
        if (before == null) {
            Place place = new Place(overload == null ? origin.sinceMillis() : overload.placeMillis(), startCount++);
            started.put(origin.run(), new Started(origin.sinceMillis(), nowNanos, 1, place));
            if (started.size() > MAX_STARTED) {
                started.remove(started.keySet().iterator().next());
            }
            return true;
        }
        int turns = (before.turns() + 1) % TURNS_IN_A_ROW;
        long neededMillis = TimeUnit.NANOSECONDS.toMillis(nowNanos - before.firstTurnNanos() + queueNanos);
        boolean yields =
                turns == 0 && overload == null && (!origin.hasDeadline() || neededMillis < origin.timeoutMillis() / 10);
        Place place = yields ? new Place(newestMillis + 1, startCount++) : before.place();
        started.put(origin.run(), new Started(before.sinceMillis(), before.firstTurnNanos(), turns, place));
        return yields;
    }

    /** Notes that a call has left without a turn, and returns whether that changes the places of others. */
    boolean onLeft(long nowNanos, long nowMillis, WorkflowOrigin origin) {
        long timeoutMillis = origin.timeoutMillis();
        long skewMillis = timeoutMillis / 10;
        if (!origin.hasDeadline() || nowMillis < origin.deadlineMillis() - skewMillis) {
            return false;
        }
        overloads.values().removeIf(overload -> overload.endNanos() <= nowNanos);
        Overload before = overloads.get(timeoutMillis);
        if (before == null && overloads.size() >= MAX_OVERLOADS) {
            return false;
        }
        // The place follows in steps, because each move sorts the queue again.
        long oldestMillis = nowMillis - timeoutMillis;
        long placeMillis = before != null && oldestMillis - before.placeMillis() < timeoutMillis / 4
                ? before.placeMillis()
                : oldestMillis;
        // While the overload lasts, another call misses its deadline within this time.
        long lengthNanos = Math.min(TimeUnit.MILLISECONDS.toNanos(2 * timeoutMillis), Long.MAX_VALUE / 2);
        overloads.put(timeoutMillis, new Overload(placeMillis, nowNanos + lengthNanos));
        return before == null || placeMillis != before.placeMillis();
    }

    private @Nullable Overload findOverload(long nowNanos, WorkflowOrigin origin) {
        Overload overload = origin.hasDeadline() ? overloads.get(origin.timeoutMillis()) : null;
        return overload != null && nowNanos < overload.endNanos() ? overload : null;
    }
}
