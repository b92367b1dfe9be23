package dev.muster.entities.behavior;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.request.ReceiverWait;
import org.jspecify.annotations.Nullable;

/**
 * Decides what happens when an entity's tell has no room at its receiver, and the input that is being handled has no
 * caller who could repeat it. The entity's incoming tells then wait, so that back-pressure reaches their producer.
 *
 * <ul>
 *   <li>A handler that can run again gets the exception. If it does not catch it, its tell waits and is handled anew.
 *   <li>Any other code may exceed the receiver's limit by a small part of the memory budget. The next incoming tell then
 *       waits before its handler.
 * </ul>
 *
 * <p>Not thread safe: the entity instance owns it.
 */
public final class TellBackPressure {
    /** An entity may exceed the limits of its receivers by the memory budget divided by this. */
    private static final int EXCESS_DIVISOR = 64;

    private ReceiverWait wait = new ReceiverWait(() -> true, () -> null);
    private @Nullable RuntimeException refusal;
    private long excessBytes;
    private boolean hasExceededSinceBlocked;

    /** Records the exception that a repeatable handler is about to get. */
    void onRefused(RuntimeException thrown, ReceiverWait forRoom) {
        refusal = thrown;
        wait = forRoom;
    }

    /** Returns whether a tell may be sent without room. */
    boolean tryExceed(int bytes, MemoryBudget budget, ReceiverWait forRoom) {
        long limitBytes = budget.limitBytes() / EXCESS_DIVISOR;
        if (excessBytes >= limitBytes && wait.hasRoom()) {
            excessBytes = 0;
        }
        if (excessBytes >= limitBytes || !budget.mayOverdraw(bytes)) {
            return false;
        }
        excessBytes += bytes;
        hasExceededSinceBlocked = true;
        wait = forRoom;
        return true;
    }

    /**
     * Returns why an incoming tell has to wait before its handler, or null.
     *
     * @param breaksCycle whether the wait can end only if such tells run, which they may until one adds to the excess
     */
    public @Nullable WriteBlockedException checkBeforeHandler(boolean breaksCycle) {
        if (excessBytes > 0 && !wait.hasRoom()) {
            return breaksCycle && !hasExceededSinceBlocked ? null : blocked();
        }
        excessBytes = 0;
        return null;
    }

    /** Returns why an incoming tell has to wait if its handler has failed for lack of room, and otherwise null. */
    @SuppressWarnings("ReferenceEquality") // The handler may have caught the refusal, and thrown another.
    public @Nullable WriteBlockedException checkFailure(Throwable cause) {
        return cause == refusal ? blocked() : null;
    }

    private WriteBlockedException blocked() {
        hasExceededSinceBlocked = false;
        return new WriteBlockedException("the receiver of its tells has no room", wait);
    }
}
