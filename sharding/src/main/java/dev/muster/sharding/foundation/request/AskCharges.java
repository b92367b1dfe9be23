package dev.muster.sharding.foundation.request;

import dev.muster.sharding.foundation.memory.MemoryBudget;
import dev.muster.sharding.foundation.memory.MemoryUse;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Charges the callers' asks on this node, which keep their requests for a resend. No queue bounds them while their
 * replies are deferred. A large ask is charged at once. A small one is charged only when a sweep finds that it has
 * waited, so most asks cost nothing here.
 *
 * <p>The asks of one class to one entity are a holder. The request that ends their wait is usually of another class, and
 * so still finds room. Thread safe.
 */
final class AskCharges {
    static final int MAX_SMALL_BYTES = 2 << 10;

    private final MemoryBudget budget;
    private final Map<Holder, Long> bytesByHolder = new ConcurrentHashMap<>();

    /** Whether a holder could have reached its share. */
    private volatile boolean isTight;

    record Holder(AskTarget target, String entityId, Class<?> requestClass) {}

    AskCharges(MemoryBudget budget) {
        this.budget = budget;
    }

    boolean isTight() {
        return isTight;
    }

    boolean hasRoom(Holder holder, int bytes) {
        long heldBytes = bytesByHolder.getOrDefault(holder, 0L);
        return (heldBytes == 0 && bytes <= MAX_SMALL_BYTES) || budget.hasRoom(MemoryUse.PENDING_ASKS, bytes, heldBytes);
    }

    /** A negative amount is a release. */
    void charge(Holder holder, long bytes) {
        bytesByHolder.merge(holder, bytes, (held, more) -> held + more == 0 ? null : held + more);
        budget.charge(MemoryUse.PENDING_ASKS, bytes);
    }

    /** Is called by each sweep. */
    void refresh() {
        long usedBytes = budget.usedBytes(MemoryUse.PENDING_ASKS);
        isTight = usedBytes > 0 && usedBytes > budget.room(MemoryUse.PENDING_ASKS);
    }
}
