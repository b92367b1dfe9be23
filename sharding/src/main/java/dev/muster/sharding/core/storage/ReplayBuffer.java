package dev.muster.sharding.core.storage;

import dev.muster.membership.store.JournalEntry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Hands the entries of one replay from the journal's thread to the entity's, in portions. Thread safe. */
final class ReplayBuffer implements Consumer<JournalEntry> {
    /** After this many entries the activation reads its mailbox, so that a hand-off can abort a long replay. */
    private static final int MAX_PORTION = 256;

    private final Queue<JournalEntry> entries = new ArrayDeque<>(4);
    private final Consumer<ReplayBuffer> onPortionReady;
    private final CompletableFuture<Boolean> canceled = new CompletableFuture<>();
    private boolean isDrainRequested;

    /**
     * Creates a buffer.
     *
     * @param onPortionReady called when a portion is full, and not again until the buffer has been drained
     */
    ReplayBuffer(Consumer<ReplayBuffer> onPortionReady) {
        this.onPortionReady = onPortionReady;
    }

    @Override
    public void accept(JournalEntry entry) {
        synchronized (this) {
            if (canceled.isDone()) {
                throw new CancellationException("the recovery has ended");
            }
            entries.add(entry);
            if (isDrainRequested || entries.size() < MAX_PORTION) {
                return;
            }
            isDrainRequested = true;
        }
        onPortionReady.accept(this);
    }

    /** Removes the next entries. The caller must come back for more unless the buffer is then empty. */
    synchronized List<JournalEntry> takePortion() {
        List<JournalEntry> portion = new ArrayList<>(Math.min(entries.size(), MAX_PORTION));
        while (portion.size() < MAX_PORTION && !entries.isEmpty()) {
            portion.add(entries.remove());
        }
        isDrainRequested = !entries.isEmpty();
        return portion;
    }

    synchronized boolean isEmpty() {
        return entries.isEmpty();
    }

    /** Completes when the buffer is no longer needed, whether or not its entries were applied. */
    CompletableFuture<?> whenCanceled() {
        return canceled;
    }

    /** Drops the entries, and makes the journal stop reading. */
    synchronized void cancel() {
        canceled.complete(true);
        entries.clear();
    }
}
