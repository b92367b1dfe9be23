package dev.muster.entities.foundation.request;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entityapi.protocol.ShardingStats;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * What the waiting tells of one entity add to the node's {@link MemoryBudget} and to its gauges. All waiting tells together
 * get half of the budget, so that the node keeps serving during a long wait. One thread at a time may update it, and others
 * may read stale values.
 */
public final class WaitingTellCharge {
    /** The queue, its timer, and the mailbox that it keeps open. */
    private static final int HOLDER_BYTES = 512;

    private final MemoryBudget budget;
    private final ShardingStats counters;
    private @Nullable LongAdder gauge;
    private int count;
    private long bytes;

    public WaitingTellCharge(MemoryBudget budget, ShardingStats counters) {
        this.budget = budget;
        this.counters = counters;
    }

    /** Returns how many more bytes may wait. An entity can grow only while it holds less than that. */
    public static long room(MemoryBudget budget) {
        return budget.limitBytes() / 2 - budget.usedBytes(MemoryUse.WAITING_TELLS);
    }

    /** Returns whether a tell may wait without room, because its sender already considers it sent. */
    public static boolean mayOverdraw(MemoryBudget budget) {
        return room(budget) > -budget.limitBytes() / 4;
    }

    public int count() {
        return count;
    }

    public boolean hasRoomFor(long moreBytes) {
        return bytes + moreBytes <= room(budget);
    }

    /** Returns how many of the tells wait for room. */
    public int blockedCount() {
        return gauge == counters.tellsAwaitingOutbox ? count : 0;
    }

    /** Replaces the charge. The reason may be null if there are no tells. */
    public void update(@Nullable RequestObstacle reason, int tellCount, long tellBytes) {
        if (gauge != null) {
            gauge.add(-count);
        }
        gauge = reason == null
                ? counters.tellsAwaitingOutbox
                : switch (reason) {
                    case NO_LEASE -> counters.tellsAwaitingLease;
                    case STORE_FAILED -> counters.tellsAwaitingStore;
                    case ROLLOUT, ROLLOUT_ENDING, TELL_NEEDS_RELEASE, ASK_NEEDS_RELEASE ->
                        counters.tellsAwaitingRollout;
                    case OUTBOX, RECEIVER, PIPES -> counters.tellsAwaitingOutbox;
                    default -> throw new AssertionError(reason + " has no gauge");
                };
        gauge.add(tellCount);
        count = tellCount;
        long total = tellBytes == 0 ? 0 : tellBytes + HOLDER_BYTES;
        budget.charge(MemoryUse.WAITING_TELLS, total - bytes);
        bytes = total;
    }
}
