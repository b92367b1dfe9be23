package dev.muster.entities.storage;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entities.journal.ReplayMemory;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.store.JournalEntry;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The entries that one read of a {@link PagedReplay} has kept. The page is full at the first entry for which it has no
 * room, but never between entries with the same sequence number, because the next read could not start there. Thread
 * safe: the journal fills it, and then the entity empties it.
 */
final class ReplayPage implements Consumer<JournalEntry> {
    static final int MAX_BYTES = 4 << 20;

    /** The estimated size of the objects around a payload. */
    static final int ENTRY_OVERHEAD_BYTES = 256;

    /**
     * The unit of charging. The first block is never refused, so a short recovery reads once even under overload. The
     * limit on concurrent recoveries bounds the sum of those blocks.
     */
    static final int BLOCK_BYTES = 64 << 10;

    @GuardedBy("this")
    private final Deque<JournalEntry> entries = new ArrayDeque<>(4);

    private final ReplayMemory memory;
    private final MemoryBudget budget;
    private final long afterNr;
    private final boolean canInterruptRead;

    @GuardedBy("this")
    private long chargedBytes;

    @GuardedBy("this")
    private long bytes;

    @GuardedBy("this")
    private boolean isReleased;

    /** The size of the entry that made the page full, or 0. */
    @GuardedBy("this")
    private long refusedBytes;

    @GuardedBy("this")
    private long firstSeenNr;

    @GuardedBy("this")
    private long lastSeenNr;

    /** The writer of the entry {@code afterNr}, if the read has passed it. */
    @GuardedBy("this")
    private @Nullable String precedingWriter;

    /**
     * Creates an empty page.
     *
     * @param afterNr the last entry of the previous page; the entries up to it are skipped
     * @param chargedBytes a charge that the page takes over
     * @param canInterruptRead whether a full page ends the read with an exception, instead of dropping the rest
     */
    ReplayPage(ReplayMemory memory, MemoryBudget budget, long afterNr, long chargedBytes, boolean canInterruptRead) {
        this.memory = memory;
        this.budget = budget;
        this.afterNr = afterNr;
        this.chargedBytes = chargedBytes;
        this.canInterruptRead = canInterruptRead;
    }

    @Override
    public synchronized void accept(JournalEntry entry) {
        if (isReleased) {
            throw new CancellationException("the recovery has ended");
        }
        firstSeenNr = firstSeenNr == 0 ? entry.sequenceNr() : firstSeenNr;
        lastSeenNr = entry.sequenceNr();
        if (lastSeenNr == afterNr) {
            precedingWriter = entry.writerId();
        } else if (lastSeenNr > afterNr && !isFull()) {
            add(entry);
        }
        if (isFull() && canInterruptRead) {
            throw new CancellationException("the page is full");
        }
    }

    @GuardedBy("this")
    private void add(JournalEntry entry) {
        long size = estimateBytes(entry);
        long missing = bytes + size - chargedBytes;
        if (missing > 0) {
            long charge = Math.max(missing, BLOCK_BYTES);
            boolean isInseparable = !entries.isEmpty() && entries.getLast().sequenceNr() >= entry.sequenceNr();
            if (isInseparable || bytes + size <= BLOCK_BYTES) {
                budget.charge(MemoryUse.REPLAY, charge);
            } else if ((!entries.isEmpty() && bytes + size > MAX_BYTES)
                    || !memory.tryCharge(budget, charge, chargedBytes)) {
                refusedBytes = size;
                return;
            }
            chargedBytes += charge;
        }
        bytes += size;
        entries.add(entry);
    }

    private static long estimateBytes(JournalEntry entry) {
        if (entry.payload() instanceof StoredEvent stored) {
            return (long) ENTRY_OVERHEAD_BYTES + stored.event().cbor().size();
        } else if (entry.payload() instanceof StoredDeliveryState stored) {
            return ENTRY_OVERHEAD_BYTES + stored.part().estimatedBytes();
        }
        return ENTRY_OVERHEAD_BYTES;
    }

    synchronized boolean isFull() {
        return refusedBytes > 0;
    }

    synchronized long refusedBytes() {
        return refusedBytes;
    }

    /** Returns the number of the first entry that was read, even if it was not kept, or 0 if there was none. */
    synchronized long firstSeenNr() {
        return firstSeenNr;
    }

    /** Like {@link #firstSeenNr}, for the last entry. */
    synchronized long lastSeenNr() {
        return lastSeenNr;
    }

    synchronized @Nullable String precedingWriter() {
        return precedingWriter;
    }

    synchronized int size() {
        return entries.size();
    }

    synchronized @Nullable JournalEntry peekLast() {
        return entries.peekLast();
    }

    synchronized @Nullable JournalEntry poll() {
        return entries.poll();
    }

    synchronized void dropAfter(long sequenceNr) {
        entries.removeIf(entry -> entry.sequenceNr() > sequenceNr);
    }

    /** Drops the entries, returns their charge, and makes the journal stop reading. Idempotent. */
    void release() {
        long released;
        synchronized (this) {
            isReleased = true;
            entries.clear();
            released = chargedBytes;
            chargedBytes = 0;
        }
        if (released > 0) {
            memory.release(budget, released);
        }
    }
}
