package dev.muster.entities.foundation.watch;

import static dev.muster.entities.foundation.memory.MemoryUse.LIVE_UPDATES;

import dev.muster.entities.foundation.memory.MemoryBudget;

/**
 * What one holder, such as an entity's polls, an update log or a feed, has charged to the budget for live updates.
 *
 * <p>Polls and subscriptions are refused if there is no room. Everything that can be fetched or computed again, or be
 * replaced by a gap, is a cache. Caches leave a part of the room free, so that they alone never cause a refusal.
 *
 * <p>Not thread safe.
 */
public final class LiveMemory {
    /** Every holder may have this much, so that a quiet entity can be watched whatever the others hold. */
    public static final long HOLDER_FLOOR_BYTES = 4 << 10;

    /** Live updates may have this much in total, however small the budget is. */
    private static final long NODE_FLOOR_BYTES = 64 << 10;

    /** The budget is shared by all threads, so it is updated only when the size has changed by this fraction. */
    private static final int TOLERANCE_DIVISOR = 16;

    private final MemoryBudget budget;
    private long heldBytes;
    private long chargedBytes;

    public LiveMemory(MemoryBudget budget) {
        this.budget = budget;
    }

    /** Returns whether a holder that has {@code heldBytes} may take more for new work. Thread safe. */
    public static boolean hasRoom(MemoryBudget budget, long bytes, long heldBytes) {
        return budget.usedBytes(LIVE_UPDATES) + bytes <= NODE_FLOOR_BYTES
                || budget.hasRoom(LIVE_UPDATES, bytes, heldBytes);
    }

    /** Returns whether this holder may take more for new work. */
    public boolean hasRoom(long bytes) {
        return heldBytes + bytes <= HOLDER_FLOOR_BYTES || hasRoom(budget, bytes, heldBytes);
    }

    /** Returns the size that this holder may have as a cache. All caches get two thirds of the room at most. */
    public long cacheLimit() {
        return limitWithin(2);
    }

    /** Returns the size that this holder may have as a cache that nobody reads, which yields to the other caches. */
    public long idleCacheLimit() {
        return limitWithin(1);
    }

    private long limitWithin(int thirds) {
        long used = budget.usedBytes(LIVE_UPDATES);
        long capacity = Math.max(NODE_FLOOR_BYTES, budget.room(LIVE_UPDATES) + used);
        return Math.max(0, capacity / 3 * thirds - (used - chargedBytes)) / 2;
    }

    public long heldBytes() {
        return heldBytes;
    }

    /** Charges unconditionally. A negative amount is a release. */
    public void add(long bytes) {
        resize(heldBytes + bytes);
    }

    /** Sets the holder's size unconditionally. A size of 0 releases everything. */
    public void resize(long bytes) {
        heldBytes = bytes;
        if (Math.abs(bytes - chargedBytes) > chargedBytes / TOLERANCE_DIVISOR) {
            budget.charge(LIVE_UPDATES, bytes - chargedBytes);
            chargedBytes = bytes;
        }
    }
}
