package dev.muster.persistence.store;

import dev.muster.membership.store.Journal;
import dev.muster.membership.store.Journal.Contents;
import dev.muster.persistence.FencedException;
import dev.muster.persistence.UnknownOutcomeException;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.persistence.PersistentRepr;

/**
 * The part of a {@link Journal} that differs between databases. It takes serialized events, and remembers the fence that it has acquired and the highest
 * sequence number that it has seen committed. Thread safe.
 *
 * <p>A write or a deletion fails with {@link FencedException} if another handle has acquired the fence since, and with
 * {@link UnknownOutcomeException} if the store cannot tell whether it was applied. A handle that has never acquired the
 * fence can write only to an id whose fence nobody has acquired.
 */
public interface EntityJournal {
    /**
     * Acquires the fence, which locks out every earlier writer, and returns the highest sequence number ever used.
     *
     * @param fromSequenceNr the first event that the recovery needs; a hint for finding the end of a long journal
     */
    CompletableFuture<Long> acquireFence(long fromSequenceNr);

    /**
     * Acquires the fence and, in the same call if the store can, looks for snapshots under the persistence id and one
     * other id. A new entity then needs no further call before its first write.
     */
    default CompletableFuture<Contents> acquireFenceAndLookForSnapshots(String otherSnapshotId) {
        return acquireFence(1).thenApply(highest -> new Contents(highest, true));
    }

    /**
     * Passes the events in an inclusive range to a consumer, in order, after the fence has been acquired. Fails with a
     * {@link NoSuchElementException} if some of them were deleted in favor of a newer snapshot than the caller has.
     */
    CompletableFuture<?> replay(
            long fromSequenceNr, long toSequenceNr, long maxEvents, Consumer<PersistentRepr> consumer);

    /** Stores one or more events atomically. Their sequence numbers must ascend and exceed all stored ones. */
    CompletableFuture<?> append(List<SerializedEvent> events);

    /**
     * Deletes the events up to a sequence number. A number above the highest stored one, other than
     * {@code Long.MAX_VALUE}, also makes future events continue after that number; this is how an entity is erased.
     */
    CompletableFuture<?> deleteTo(long sequenceNr);

    /** Signals that no further operation follows, which can make the next recovery cheaper. Does not block. */
    default void close() {}
}
