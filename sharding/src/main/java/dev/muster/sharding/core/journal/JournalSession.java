package dev.muster.sharding.core.journal;

import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;

/**
 * One entity instance's access to its events and snapshots. A recovery calls {@link #loadSnapshots} and then
 * {@link #replay}, once each. One of the two acquires the journal fence, which locks out the previous owner. The
 * recovery counts toward the limit on concurrent recoveries until its replay has ended or the session is closed.
 *
 * <p>Nothing blocks, and every future completes in bounded time, on any thread.
 */
public interface JournalSession {
    /**
     * Returns the newest snapshot under each ID that has one, in this order. The first is the persistence ID. If the
     * first has a snapshot and loading the second fails, an {@link UnloadableSnapshot} takes the place of the second.
     */
    CompletableFuture<List<SelectedSnapshot>> loadSnapshots(String firstId, String secondId);

    /**
     * Passes the entries from a sequence number on to a consumer, in order, and returns the highest number ever used.
     * The consumer may throw {@link CancellationException} to end the replay early. Fails with a
     * {@link NoSuchElementException} if some of the entries were deleted in favor of a snapshot that
     * {@link #loadSnapshots} did not find.
     */
    default CompletableFuture<Long> replay(long fromSequenceNr, Consumer<PersistentRepr> consumer) {
        return replay(fromSequenceNr, consumer, CompletableFuture.completedFuture(true));
    }

    /**
     * Replays to a consumer that buffers the entries. The recovery counts as in progress until {@code applied}
     * completes.
     */
    CompletableFuture<Long> replay(
            long fromSequenceNr, Consumer<PersistentRepr> consumer, CompletableFuture<?> applied);

    /**
     * Stores entries atomically under consecutive numbers. At most one such write is in progress. It fails with
     * {@link RejectedWriteException} if nothing was stored and the fence is still held.
     */
    CompletableFuture<?> append(long firstSequenceNr, List<?> payloads);

    /**
     * Deletes the entries up to a sequence number. Later entries follow that number even if it has not been used yet.
     */
    CompletableFuture<?> deleteTo(long sequenceNr);

    /** Saves a snapshot, with the current time as its timestamp. */
    CompletableFuture<?> saveSnapshot(SnapshotMetadata metadata, Object snapshot);

    CompletableFuture<?> deleteSnapshots(String snapshotId, long toSequenceNr);

    /** Releases the session. Operations that are in progress may still take effect. Idempotent. */
    void close();
}
