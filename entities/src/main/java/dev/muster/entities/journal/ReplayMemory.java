package dev.muster.entities.journal;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.membership.marker.GuardedBy;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Charges the pages of recoveries to {@link MemoryUse#REPLAY}, and queues the recoveries whose next entry does not fit.
 * A recovery holds nothing while it waits, and an unused budget admits any charge, so the queue always advances. Each
 * call names its budget, because simulated nodes share one store. Thread safe.
 */
public final class ReplayMemory {
    @GuardedBy("this")
    private final Set<Waiter> waiting = new LinkedHashSet<>();

    private record Waiter(MemoryBudget budget, long bytes, CompletableFuture<Boolean> charged) {}

    /** Charges more bytes to a page, unless they do not fit or another recovery is waiting for room. */
    public synchronized boolean tryCharge(MemoryBudget budget, long bytes, long heldBytes) {
        return waiting.stream().noneMatch(waiter -> waiter.budget() == budget)
                && budget.tryCharge(MemoryUse.REPLAY, bytes, heldBytes);
    }

    /** Charges bytes when they fit, in the order of the calls. Canceling the result withdraws the request. */
    public CompletableFuture<?> chargeWhenRoom(MemoryBudget budget, long bytes) {
        Waiter waiter = new Waiter(budget, bytes, new CompletableFuture<>());
        synchronized (this) {
            waiting.add(waiter);
        }
        release(budget, 0);
        return waiter.charged();
    }

    /** Releases bytes, and lets the waiting recoveries continue as far as there is room. */
    public void release(MemoryBudget budget, long bytes) {
        budget.release(MemoryUse.REPLAY, bytes);
        for (Waiter waiter : chargeWaiters(budget)) {
            if (!waiter.charged().complete(true)) {
                release(budget, waiter.bytes());
            }
        }
    }

    private synchronized List<Waiter> chargeWaiters(MemoryBudget budget) {
        List<Waiter> charged = new ArrayList<>();
        for (Iterator<Waiter> waiters = waiting.iterator(); waiters.hasNext(); ) {
            Waiter waiter = waiters.next();
            if (waiter.charged().isCancelled()) {
                waiters.remove();
            } else if (waiter.budget() == budget) {
                if (!budget.tryCharge(MemoryUse.REPLAY, waiter.bytes(), 0)) {
                    break;
                }
                waiters.remove();
                charged.add(waiter);
            }
        }
        return charged;
    }
}
