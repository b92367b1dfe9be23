package dev.muster.workflows.limit;

import dev.muster.entityapi.spi.WorkflowOrigin;
import dev.muster.membership.wire.Pure;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides the places in a {@link PermitQueue}, so that the turns go to workflows that can finish.
 *
 * <p>The oldest workflow goes first, with all its branches and children. After {@link #PRIVILEGED_TURNS} turns, a call is
 * only as old as the step whose deadline it has, or as itself if it has none. A large batch then blocks others only if
 * its work would otherwise be wasted.
 *
 * <p>Once the queue is longer than a deadline, the oldest workflow that has had no turn is also the one with the least
 * time left, so it would be started and then compensated. When a waiting call misses its deadline, deadlines of that
 * length therefore count as <em>overloaded</em>. The workflows that have such a deadline and have had no turn then share
 * the place of the oldest of them, and the one with the most time left leads them. That order itself makes the end of a
 * burst miss its deadline, so the overload ends as soon as such workflows no longer have to wait for each other. Not
 * thread safe.
 */
@Pure
final class QueueOrder {
    private static final int PRIVILEGED_TURNS = 32;

    /** An overload ends when this many workflows in a row have started without another one waiting. */
    private static final int LONE_STARTS = 3;

    /** Beyond this number, the least recently seen workflow counts as not having had a turn. */
    private static final int MAX_STARTED = 10_000;

    private static final int MAX_OVERLOADS = 1000;

    private final Map<Long, Started> started = new LinkedHashMap<>(16, 0.75f, true);

    /** By the length of the deadline. */
    private final Map<Long, Overload> overloads = new HashMap<>();

    private long startCount;

    /** Lower places go first. Among those of one millisecond, workflows that have had a turn lead. */
    record Place(long millis, long rank) {
        static final Comparator<Place> ORDER =
                Comparator.comparingLong(Place::millis).thenComparingLong(Place::rank);
    }

    /** A workflow that has had a turn. */
    private record Started(long sinceMillis, Place place, int turns) {}

    private record Overload(long placeMillis, long endNanos, int loneStarts) {}

    Place placeOf(long nowNanos, Waiter waiter, @Nullable WorkflowOrigin origin) {
        if (origin == null) {
            return new Place(waiter.sinceMillis(), Long.MAX_VALUE);
        }
        Started start = started.get(origin.run());
        Overload overload = findOverload(nowNanos, origin);
        if (start == null) {
            return overload == null
                    ? new Place(origin.sinceMillis(), Long.MAX_VALUE)
                    : new Place(overload.placeMillis(), Long.MAX_VALUE - origin.deadlineMillis());
        }
        long sinceMillis = origin.sinceMillis();
        if (start.turns() == PRIVILEGED_TURNS && overload == null) {
            sinceMillis = Math.max(
                    sinceMillis,
                    origin.hasDeadline() ? origin.deadlineMillis() - origin.timeoutMillis() : waiter.sinceMillis());
        }
        return sinceMillis > start.sinceMillis()
                ? new Place(sinceMillis, start.place().rank())
                : start.place();
    }

    /**
     * Notes a turn, and returns whether it changes the places of the workflow's other calls.
     *
     * @param waiting the origins of the calls in the queue
     */
    boolean onTurn(long nowNanos, WorkflowOrigin origin, Stream<WorkflowOrigin> waiting) {
        Started before = started.get(origin.run());
        if (before != null) {
            started.put(
                    origin.run(),
                    new Started(before.sinceMillis(), before.place(), Math.min(before.turns() + 1, PRIVILEGED_TURNS)));
            return before.turns() == PRIVILEGED_TURNS - 1;
        }
        Overload overload = findOverload(nowNanos, origin);
        Place place = new Place(overload == null ? origin.sinceMillis() : overload.placeMillis(), startCount++);
        started.put(origin.run(), new Started(origin.sinceMillis(), place, 1));
        if (started.size() > MAX_STARTED) {
            started.remove(started.keySet().iterator().next());
        }
        if (overload != null) {
            boolean isAlone = waiting.noneMatch(
                    other -> other.timeoutMillis() == origin.timeoutMillis() && !started.containsKey(other.run()));
            int loneStarts = isAlone ? overload.loneStarts() + 1 : 0;
            overloads.put(
                    origin.timeoutMillis(),
                    new Overload(
                            overload.placeMillis(),
                            loneStarts == LONE_STARTS ? nowNanos : overload.endNanos(),
                            loneStarts));
        }
        return true;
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
        long lengthNanos = 2 * timeoutMillis * Rate.NANOS_PER_MILLI;
        overloads.put(timeoutMillis, new Overload(placeMillis, nowNanos + lengthNanos, 0));
        return before == null || placeMillis != before.placeMillis();
    }

    private @Nullable Overload findOverload(long nowNanos, WorkflowOrigin origin) {
        Overload overload = origin.hasDeadline() ? overloads.get(origin.timeoutMillis()) : null;
        return overload != null && nowNanos < overload.endNanos() ? overload : null;
    }
}
