package dev.muster.entities.queue;

import dev.muster.entities.foundation.request.ReceiverWait;
import dev.muster.membership.wire.Pure;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Ends the wait of an entity in a {@linkplain ReceiverWait cycle} of entities that wait for room at each other.
 *
 * <p>The first tell in the queue may need the room of the tells behind it. Order is promised only for each sender, so the
 * tells of other entities are <em>promoted</em> to the front. If that helps no entity in the cycle for a second, the
 * queue <em>sheds</em>: it drops each tell that is blocked, until there is room.
 *
 * <p>Not thread safe, except where noted.
 */
@Pure
final class CycleBreaker {
    /** Tells that are still in a mailbox may end a deadlock, so it has to last for this many ticks. */
    private static final int DEADLOCK_TICKS = 10;

    /** The senders whose first tell has been blocked in the cycle since the last progress. */
    private final Set<Integer> blockedSenders = new HashSet<>();

    /** Null unless the first request waits for a receiver, or the queue is shedding. */
    private volatile @Nullable ReceiverWait wait;

    private int deadlockedTicks;

    /** Thread safe; the result may be stale. */
    @Nullable
    ReceiverWait currentWait() {
        return wait;
    }

    boolean isShedding() {
        return deadlockedTicks >= DEADLOCK_TICKS;
    }

    /** Records what the first request waits for. Returns true if it has to be dropped instead. */
    boolean onBlocked(@Nullable ReceiverWait next) {
        wait = next;
        if (next != null && isShedding()) {
            next.setExhausted(true);
            if (next.isDeadlocked()) {
                return true;
            }
        }
        deadlockedTicks = 0;
        if (next != null) {
            next.setExhausted(false);
        }
        return false;
    }

    /** Is called before the first request is tried. */
    void onUnblocked() {
        ReceiverWait current = wait;
        if (current != null && !(isShedding() && current.isDeadlocked())) {
            wait = null;
            deadlockedTicks = 0;
            blockedSenders.clear();
        }
    }

    void onProgress() {
        blockedSenders.clear();
    }

    /**
     * Lets time pass while the first request is blocked. Returns whether the queue should try its first request again.
     *
     * @param tryPromote moves the tells of a sender that is not in the given set to the front
     */
    boolean tick(int firstSender, Predicate<Set<Integer>> tryPromote) {
        ReceiverWait current = wait;
        if (current == null || isShedding()) {
            return false;
        }
        if (!current.isInCycle()) {
            current.setExhausted(false);
            deadlockedTicks = 0;
            blockedSenders.clear();
            return false;
        }
        blockedSenders.add(firstSender);
        if (tryPromote.test(blockedSenders)) {
            wait = null;
            deadlockedTicks = 0;
            return true;
        }
        current.setExhausted(true);
        deadlockedTicks = current.isDeadlocked() ? deadlockedTicks + 1 : 0;
        return isShedding();
    }
}
