package dev.muster.simulation;

import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * The queue of pending events, ordered by due time and then by insertion order.
 *
 * <p>With ten thousand nodes, a single heap would dominate the cost of the simulation, so only the events of the
 * current tick (about a millisecond) are kept in the near heap. The next four seconds are a timing wheel of unordered
 * lists (Varghese and Lauck: Hashed and Hierarchical Timing Wheels, 1987, scheme 4). Later events wait in the far heap.
 *
 * <pre>
 *   near heap: tick &lt;= current | wheel: current &lt; tick &lt; current + SLOTS | far heap: the rest
 * </pre>
 */
final class VirtualEventQueue {
    /** Events are grouped into time buckets, called ticks, of 2^20 nanoseconds (about a millisecond). */
    private static final int TICK_BITS = 20;

    private static final int SLOTS = 4096;

    private final EventHeap near = new EventHeap();
    private final EventHeap far = new EventHeap();
    private final @Nullable ScheduledEvent[] wheel = new ScheduledEvent[SLOTS];
    private final BitSet occupiedSlots = new BitSet(SLOTS);
    private long currentTick;
    private long nextSequence;

    boolean isEmpty() {
        return near.isEmpty() && occupiedSlots.isEmpty() && far.isEmpty();
    }

    /** Returns the due time of the next event. The queue must not be empty. */
    long earliestDueTimeNanos() {
        refillNearHeapIfEmpty();
        return near.earliestDueTimeNanos();
    }

    /** Schedules an event. {@code atNanos} must not be earlier than the due time of the last removed event. */
    void add(long atNanos, ScheduledEvent event) {
        event.atNanos = atNanos;
        event.sequence = nextSequence++;
        insertIntoHeapOrWheel(event);
    }

    /** Removes and returns the next event. The queue must not be empty. */
    ScheduledEvent removeEarliest() {
        refillNearHeapIfEmpty();
        return near.removeEarliest();
    }

    private void insertIntoHeapOrWheel(ScheduledEvent event) {
        long tick = event.atNanos >> TICK_BITS;
        if (tick <= currentTick) {
            near.add(event);
        } else if (tick < currentTick + SLOTS) {
            int slot = (int) (tick % SLOTS);
            event.nextInSlot = wheel[slot];
            wheel[slot] = event;
            occupiedSlots.set(slot);
        } else {
            far.add(event);
        }
    }

    /**
     * If no event is left in the current one-millisecond bucket, advances to the next bucket that has events and moves
     * them into the heap from which events are removed.
     */
    private void refillNearHeapIfEmpty() {
        if (!near.isEmpty()) {
            return;
        }
        long tick = far.isEmpty() ? Long.MAX_VALUE : far.earliestDueTimeNanos() >> TICK_BITS;
        if (!occupiedSlots.isEmpty()) {
            tick = Math.min(tick, nextOccupiedTick());
        }
        currentTick = tick;
        int slot = (int) (tick % SLOTS);
        ScheduledEvent event = wheel[slot];
        wheel[slot] = null;
        occupiedSlots.clear(slot);
        while (event != null) {
            ScheduledEvent next = event.nextInSlot;
            event.nextInSlot = null;
            near.add(event);
            event = next;
        }
        while (!far.isEmpty() && far.earliestDueTimeNanos() >> TICK_BITS < currentTick + SLOTS) {
            insertIntoHeapOrWheel(far.removeEarliest());
        }
    }

    private long nextOccupiedTick() {
        int current = (int) (currentTick % SLOTS);
        int slot = occupiedSlots.nextSetBit(current + 1);
        int ahead = slot >= 0 ? slot - current : occupiedSlots.nextSetBit(0) + SLOTS - current;
        return currentTick + ahead;
    }
}
