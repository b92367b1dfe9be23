package dev.muster.membership.store;

import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * One writer's handle on the entries of a persistence id. It remembers the fence that it has acquired. An append or a
 * deletion fails if another handle has acquired the fence since. A handle that has never acquired the fence can write
 * only to an id whose fence nobody has acquired. Thread safe.
 */
public interface Journal {
    /**
     * What a recovery has to load after it has acquired the fence.
     *
     * @param mayHaveSnapshots false only if there certainly are none
     */
    record Contents(long highestSequenceNr, boolean mayHaveSnapshots) {}

    /**
     * Acquires the fence, and returns the highest sequence number ever used.
     *
     * @param fromSequenceNr the first entry that the recovery needs; a hint for finding the end of a long journal
     */
    CompletableFuture<Long> acquireFence(long fromSequenceNr);

    /**
     * Acquires the fence and looks for snapshots under the persistence id and one other id, so that a new entity needs
     * no further call before its first write. A store that acquires the fence with every replay does nothing and
     * returns an empty result.
     */
    CompletableFuture<Optional<Contents>> beginRecovery(String otherSnapshotId);

    /**
     * Passes the entries in an inclusive range to a consumer, in order, after the fence has been acquired. Fails with a
     * {@link NoSuchElementException} if some of them were deleted in favor of a newer snapshot than the caller has.
     */
    CompletableFuture<?> replay(
            long fromSequenceNr, long toSequenceNr, long maxEntries, Consumer<JournalEntry> consumer);

    /** Acquires the fence, replays up to a number of entries, and returns the highest sequence number ever used. */
    default CompletableFuture<Long> acquireFenceAndReplay(
            long fromSequenceNr, long maxEntries, Consumer<JournalEntry> consumer) {
        return acquireFence(fromSequenceNr)
                .thenCompose(highest ->
                        replay(fromSequenceNr, highest, maxEntries, consumer).thenApply(replayed -> highest));
    }

    /**
     * Stores one or more entries atomically. Their sequence numbers must ascend and exceed all stored ones. Fails with
     * {@link RejectedWriteException} if nothing was stored and the fence is still held.
     */
    CompletableFuture<?> append(List<JournalEntry> entries);

    /**
     * Stores entries that do not depend on each other, which works even if the store has no atomic write of several
     * entries. After a failure, any of them may have been stored.
     */
    default CompletableFuture<?> appendEach(List<JournalEntry> entries) {
        return append(entries);
    }

    /**
     * Deletes the entries up to a sequence number. A number above the highest stored one, other than
     * {@code Long.MAX_VALUE}, also makes future entries continue after that number; this is how an entity is erased.
     */
    CompletableFuture<?> deleteTo(long sequenceNr);

    /** Releases the handle. Call it once. Operations that are in progress may still take effect. */
    void close();
}
