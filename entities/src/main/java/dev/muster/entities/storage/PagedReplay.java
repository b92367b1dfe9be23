package dev.muster.entities.storage;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.journal.JournalSession;
import dev.muster.entities.journal.ReplayMemory;
import dev.muster.membership.store.JournalEntry;
import dev.muster.sharding.NotOwner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Replays a journal one {@link ReplayPage} at a time. The next page is read when the previous one has been applied, so
 * the memory does not depend on the length of the history. A page shrinks if the budget has little room, and the replay
 * waits if not even one entry fits.
 *
 * <p>A read through a Pekko plugin differs in two ways from one of a store whose fence the session already holds:
 *
 * <ul>
 *   <li>It acquires the fence again, perhaps from a newer owner. The replay therefore ends only with a read that has
 *       reached the highest number that the same read has reported. The state then contains every write before the last
 *       acquisition, as if the recovery had only started then.
 *   <li>It passes through Pekko's replay filter, which sees one read at a time and may discard entries. Reads overlap,
 *       so that the filter judges each entry with its neighbors on both sides. If two reads disagree, or one makes no
 *       progress, the next page is cut from a read of the whole history.
 * </ul>
 *
 * <p>A page may end inside an atomic write, because the entity handles nothing before the last page. Not thread safe:
 * every step runs on the given executor.
 */
final class PagedReplay {
    /** After this many entries the activation reads its mailbox, so that a hand-off can abort a long replay. */
    private static final int MAX_PORTION = 256;

    private static final int MAX_READ_ENTRIES = ReplayPage.MAX_BYTES / ReplayPage.ENTRY_OVERHEAD_BYTES;

    /** Lower, because a plugin cannot be interrupted and the size of the entries is still unknown. */
    private static final int FIRST_PLUGIN_READ_ENTRIES = 2048;

    private static final int MIN_READ_ENTRIES = 8;

    /** The default window of Pekko's replay filter. */
    private static final int MAX_OVERLAP = 100;

    /** Receives the entries and then one outcome, unless the replay is closed first. */
    interface Listener {
        void onEntry(JournalEntry entry);

        void onCompleted(long highestSequenceNr);

        void onFailed(Throwable cause);

        /** Returns whether this node may still act as the entity's owner. */
        default boolean hasLease() {
            return true;
        }
    }

    private final JournalSession session;
    private final ReplayMemory memory;
    private final MemoryBudget budget;
    private final Executor executor;
    private final Listener listener;
    private final long startNr;
    private final boolean isThroughPlugin;

    /** The last entry of the pages so far. */
    private long readTo;

    /** The writer of that entry, or null before the first. */
    private @Nullable String lastWriter;

    private long nextFromNr;
    private long maxEntries;
    private @Nullable ReplayPage page;
    private @Nullable CompletableFuture<?> awaitedCharge;
    private long awaitedBytes;
    private boolean isClosed;

    /** Prepares the replay of a session that has loaded its snapshots. */
    PagedReplay(JournalSession session, MemoryBudget budget, long startNr, Executor executor, Listener listener) {
        this.session = session;
        this.memory = session.replayMemory();
        this.budget = budget;
        this.executor = executor;
        this.listener = listener;
        this.startNr = startNr;
        this.isThroughPlugin = session.acquiresFenceWithEachRead();
        this.readTo = startNr - 1;
        this.nextFromNr = startNr;
        this.maxEntries = isThroughPlugin ? FIRST_PLUGIN_READ_ENTRIES : MAX_READ_ENTRIES;
    }

    void start() {
        read(0);
    }

    /** Stops reading, and releases the memory and the session's recovery permit. Idempotent. */
    void close() {
        isClosed = true;
        if (page != null) {
            page.release();
        }
        if (awaitedCharge != null) {
            memory.release(budget, awaitedCharge.cancel(false) ? 0 : awaitedBytes);
            awaitedCharge = null;
        }
        session.endRecovery();
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The listener receives the outcome.
    private void read(long chargedBytes) {
        boolean isFirstRead = page == null;
        ReplayPage next = new ReplayPage(memory, budget, readTo, chargedBytes, !isThroughPlugin);
        page = next;
        if (isThroughPlugin && !isFirstRead && !listener.hasLease()) { // It would fence off the new owner.
            next.release();
            listener.onFailed(new NotOwner("its node lost its lease during the recovery"));
            return;
        }
        session.read(nextFromNr, maxEntries, next)
                .whenComplete((highest, failure) -> runLater(() -> {
                    if (failure == null) {
                        onRead(next, highest);
                    } else if (!isThroughPlugin && next.isFull()) {
                        applyAndContinue(next, 0);
                    } else {
                        apply(next, () -> listener.onFailed(EventStorage.unwrap(failure)));
                    }
                }));
    }

    private void onRead(ReplayPage read, long highestNr) {
        boolean isLimited = maxEntries != Long.MAX_VALUE;
        if (isThroughPlugin && isLimited && lastWriter != null && !lastWriter.equals(read.precedingWriter())) {
            readWholeHistory(read);
        } else if (!read.isFull() && (!isLimited || hasReachedEnd(read, highestNr))) {
            apply(read, () -> listener.onCompleted(highestNr));
        } else if (!isThroughPlugin) {
            applyAndContinue(read, 0);
        } else {
            long overlap = Math.max(1, Math.min(MAX_OVERLAP, read.size() / 4));
            boolean hadEntries = read.size() > 0;
            if (isLimited) {
                read.dropAfter(read.lastSeenNr() - overlap);
            }
            if (read.size() == 0 && (hadEntries || !read.isFull())) {
                readWholeHistory(read);
            } else {
                applyAndContinue(read, overlap);
            }
        }
    }

    /**
     * Discarded entries count toward a plugin's limit too, so a short result proves nothing. The limit has not cut the
     * result if it leaves room for a second writer's entry under each number.
     */
    private boolean hasReachedEnd(ReplayPage read, long highestNr) {
        if (!isThroughPlugin) {
            return read.size() < maxEntries || read.lastSeenNr() >= highestNr;
        } else if (highestNr - nextFromNr < maxEntries / 2) {
            return true;
        } else if (read.firstSeenNr() == 0) {
            return EntityGenerations.hasGenerationEnded(readTo, highestNr);
        }
        return read.lastSeenNr() >= highestNr && highestNr - read.firstSeenNr() < maxEntries / 2;
    }

    private void readWholeHistory(ReplayPage discarded) {
        discarded.release();
        nextFromNr = startNr;
        maxEntries = Long.MAX_VALUE;
        read(0);
    }

    private void applyAndContinue(ReplayPage read, long overlap) {
        JournalEntry last = read.peekLast();
        if (last == null) {
            read.release();
            readWhenRoom(read.refusedBytes());
            return;
        }
        readTo = last.sequenceNr();
        lastWriter = last.writerId();
        nextFromNr = Math.max(startNr, readTo + 1 - overlap);
        // A store fetches up to the limit, so it follows the number of entries that have fit.
        long fitting = read.isFull() ? read.size() + 3 * overlap : 4L * read.size();
        maxEntries = Math.max(MIN_READ_ENTRIES, Math.min(MAX_READ_ENTRIES, fitting));
        long refusedBytes = read.refusedBytes();
        apply(read, () -> {
            if (refusedBytes > ReplayPage.BLOCK_BYTES) {
                readWhenRoom(refusedBytes);
            } else {
                read(0);
            }
        });
    }

    @SuppressWarnings("FutureReturnValueIgnored") // Only closing the replay fails the charge.
    private void readWhenRoom(long bytes) {
        CompletableFuture<?> charge = memory.chargeWhenRoom(budget, bytes);
        awaitedCharge = charge;
        awaitedBytes = bytes;
        charge.thenRun(() -> runLater(() -> {
            awaitedCharge = null;
            read(bytes);
        }));
    }

    private void apply(ReplayPage read, Runnable next) {
        for (int count = 0; count < MAX_PORTION && !isClosed; count++) {
            JournalEntry entry = read.poll();
            if (entry == null) {
                read.release();
                next.run();
                return;
            }
            listener.onEntry(entry);
        }
        runLater(() -> apply(read, next));
    }

    /** Thread safe. */
    private void runLater(Runnable step) {
        executor.execute(() -> {
            if (!isClosed) {
                step.run();
            }
        });
    }
}
