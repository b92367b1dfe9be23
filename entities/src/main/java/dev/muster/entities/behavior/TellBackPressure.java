package dev.muster.entities.behavior;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.request.ReceiverWait;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Lets an entity's tells exceed the limit of their receiver, if the input that is being handled has no caller who could
 * repeat it. Incoming tells then wait before their handlers, so that back-pressure reaches their producer.
 *
 * <ul>
 *   <li>The handler of a tell may finish. The next tell of its class waits.
 *   <li>Any other code may exceed the limit by a small part of the memory budget. The next tell of any class waits.
 * </ul>
 *
 * <p>Not thread safe: the entity instance owns it.
 */
public final class TellBackPressure {
    /** That small part is the memory budget divided by this. */
    private static final int EXCESS_DIVISOR = 64;

    private final Set<Class<?>> exceedingTells = new HashSet<>();
    private ReceiverWait wait = new ReceiverWait(() -> true, () -> null);
    private long excessBytes;
    private boolean hasOtherCodeExceeded;

    /** Records that the handler of an incoming tell sends a tell without room. */
    void exceed(Class<?> incoming, int bytes, ReceiverWait forRoom) {
        add(bytes, forRoom);
        exceedingTells.add(incoming);
    }

    /** Returns whether other code may send a tell without room. */
    boolean tryExceed(int bytes, MemoryBudget budget, ReceiverWait forRoom) {
        resetIfDrained();
        if (isAtLimit(budget) || !budget.mayOverdraw(bytes)) {
            return false;
        }
        add(bytes, forRoom);
        hasOtherCodeExceeded = true;
        return true;
    }

    /** Of several full receivers, it waits for the first, so that one that is stalled is waited for in the end. */
    private void add(int bytes, ReceiverWait forRoom) {
        wait = excessBytes == 0 ? forRoom : wait;
        excessBytes += bytes;
    }

    /**
     * Returns the wait of an incoming tell, or null if its handler may run.
     *
     * @param breaksCycle whether the wait can end only if such tells run, which they may unless they keep adding to it
     */
    public @Nullable ReceiverWait checkBeforeHandler(Class<?> incoming, boolean breaksCycle, MemoryBudget budget) {
        resetIfDrained();
        boolean mustWait = exceedingTells.contains(incoming)
                ? !breaksCycle || isAtLimit(budget)
                : hasOtherCodeExceeded && !breaksCycle;
        return mustWait ? wait : null;
    }

    /** Returns the receiver that the tells of a class have overfilled, or null. */
    public @Nullable ReceiverWait findReceiverFilledBy(Class<?> incoming) {
        return exceedingTells.contains(incoming) ? wait : null;
    }

    private void resetIfDrained() {
        if (excessBytes > 0 && wait.hasRoom()) {
            excessBytes = 0;
            exceedingTells.clear();
            hasOtherCodeExceeded = false;
        }
    }

    private boolean isAtLimit(MemoryBudget budget) {
        return excessBytes >= budget.limitBytes() / EXCESS_DIVISOR;
    }
}
