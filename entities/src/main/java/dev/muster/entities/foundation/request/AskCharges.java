package dev.muster.entities.foundation.request;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Charges the callers' asks on this node, which keep their requests for a resend. No queue bounds them while their
 * replies are deferred. A large ask is charged at once. A small one is charged only when a sweep finds that it has
 * waited, so most asks cost nothing here. An idempotent request is charged once for all its attempts.
 *
 * <p>The asks of one class to one entity are a holder. The request that ends their wait is usually of another class, and
 * so still finds room. Thread safe.
 */
final class AskCharges {
    static final int MAX_SMALL_BYTES = 2 << 10;

    /** Each request class can use this part of the budget for its holders' first asks, whatever the others hold. */
    private static final int RESERVE_DIVISOR = 16;

    private static final long MIN_RESERVE_BYTES = 1 << 20;

    private final MemoryBudget budget;
    private final Map<Holder, Long> bytesByHolder = new ConcurrentHashMap<>();
    private final Map<Class<?>, Long> bytesByClass = new ConcurrentHashMap<>();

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
        long reserveBytes = Math.max(MIN_RESERVE_BYTES, budget.limitBytes() / RESERVE_DIVISOR)
                - bytesByClass.getOrDefault(holder.requestClass(), 0L);
        return (heldBytes == 0 && bytes <= reserveBytes) || budget.hasRoom(MemoryUse.PENDING_ASKS, bytes, heldBytes);
    }

    /** A negative amount is a release. */
    void charge(Holder holder, long bytes) {
        bytesByHolder.merge(holder, bytes, AskCharges::sumOrNull);
        bytesByClass.merge(holder.requestClass(), bytes, AskCharges::sumOrNull);
        budget.charge(MemoryUse.PENDING_ASKS, bytes);
    }

    private static @Nullable Long sumOrNull(long held, long more) {
        return held + more == 0 ? null : held + more;
    }

    /** Returns whether a later {@link #refresh} could have another result, even without a new charge. */
    boolean needsRefresh() {
        return isTight || !bytesByClass.isEmpty();
    }

    /** Is called by each sweep. */
    void refresh() {
        long usedBytes = budget.usedBytes(MemoryUse.PENDING_ASKS);
        isTight = usedBytes > 0 && usedBytes > budget.room(MemoryUse.PENDING_ASKS);
    }
}
