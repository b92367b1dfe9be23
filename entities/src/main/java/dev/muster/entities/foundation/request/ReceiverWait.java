package dev.muster.entities.foundation.request;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An entity's wait for room at the receiver of its tell. These waits are the edges of a wait-for graph among the entities
 * of one node. Room appears only when a receiver handles its tells, so the waits in a cycle do not end by themselves.
 *
 * <p>Thread safe; the results may be stale.
 */
public final class ReceiverWait {
    private final BooleanSupplier hasRoom;
    private final Supplier<@Nullable ReceiverWait> waitOfReceiver;
    private volatile boolean isExhausted;

    /**
     * Creates a wait.
     *
     * @param hasRoom returns whether the refused tell would have room now
     * @param waitOfReceiver returns the receiver's own wait, or null if it has none or is on another node
     */
    public ReceiverWait(BooleanSupplier hasRoom, Supplier<@Nullable ReceiverWait> waitOfReceiver) {
        this.hasRoom = hasRoom;
        this.waitOfReceiver = waitOfReceiver;
    }

    public boolean hasRoom() {
        return hasRoom.getAsBoolean();
    }

    /** Returns another entity's wait for the same receiver, which also ends on a condition. */
    public ReceiverWait orUntil(BooleanSupplier condition) {
        return new ReceiverWait(() -> condition.getAsBoolean() || hasRoom(), waitOfReceiver);
    }

    /** Records whether the waiting entity has no other tell left that it could handle instead. */
    public void setExhausted(boolean exhausted) {
        isExhausted = exhausted;
    }

    /** Returns whether the receiver is the waiting entity, or waits for it directly or through others. */
    public boolean isInCycle() {
        return !findCycle().isEmpty();
    }

    /** Returns whether this wait is in a cycle in which no entity can handle any tell. */
    public boolean isDeadlocked() {
        Set<ReceiverWait> cycle = findCycle();
        return !cycle.isEmpty() && cycle.stream().allMatch(member -> member.isExhausted);
    }

    private Set<ReceiverWait> findCycle() {
        Set<ReceiverWait> visited = new LinkedHashSet<>();
        ReceiverWait next = this;
        while (next != null && visited.add(next)) {
            next = next.hasRoom() ? null : next.waitOfReceiver.get();
        }
        return equals(next) ? visited : Set.of();
    }
}
