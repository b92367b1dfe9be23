package dev.muster.entities.foundation.memory;

/**
 * The room in the {@link MemoryBudget} for the tells that one entity's handlers have made, and that are sent only after
 * the commit. It is charged in whole blocks, so that a few tells do not contend for the budget. Not thread safe.
 */
public final class TellReservation {
    private static final long BLOCK_BYTES = 4 << 10;
    private static final int LARGE_DIVISOR = 64;

    private final MemoryBudget budget;
    private long bytes;

    public TellReservation(MemoryBudget budget) {
        this.budget = budget;
    }

    /** Reserves room for another tell. Returns false if even an overdrawn budget has none. */
    public boolean tryAdd(int tellBytes) {
        long more = wholeBlocks(bytes + tellBytes) - wholeBlocks(bytes);
        if (more > 0 && bytes > 0 && !budget.mayOverdraw(more)) {
            budget.recordRefusal(MemoryUse.UNSENT_REQUESTS);
            return false;
        }
        add(tellBytes);
        return true;
    }

    public void add(int tellBytes) {
        long more = wholeBlocks(bytes + tellBytes) - wholeBlocks(bytes);
        if (more > 0) {
            budget.charge(MemoryUse.UNSENT_REQUESTS, more);
        }
        bytes += tellBytes;
    }

    /** Returns whether these tells could take a receiver far past its limit, which does not count them until they leave. */
    public boolean isLarge() {
        return bytes > Math.max(BLOCK_BYTES, budget.limitBytes() / LARGE_DIVISOR);
    }

    /** Is called when all the tells have been sent or discarded. */
    public void release() {
        if (bytes >= BLOCK_BYTES) {
            budget.release(MemoryUse.UNSENT_REQUESTS, wholeBlocks(bytes));
        }
        bytes = 0;
    }

    private static long wholeBlocks(long bytes) {
        return bytes - bytes % BLOCK_BYTES;
    }
}
