package dev.muster.membership.store;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The journals, snapshots and durable states in a database. Values cross this interface as objects, and the store
 * serializes them.
 *
 * <p>Journals and states are fenced: acquiring the fence of a persistence id makes the store reject the writes of every
 * earlier holder, including those that are still in flight. Snapshots need no fence. They cover only acknowledged
 * entries, so even a former owner saves a state that was correct at its sequence number.
 *
 * <p>A store is thread safe and never blocks. Futures may complete on its own threads, so their callbacks must not
 * block either.
 */
public interface Store {
    /** Returns a new handle on the journal of a persistence id. It holds no fence yet. */
    Journal openJournal(String persistenceId);

    /** Returns the snapshot with the highest sequence number in a range, if there is one. */
    CompletableFuture<Optional<Snapshot>> loadSnapshot(String snapshotId, SnapshotRange range);

    /** Stores a snapshot, replacing any with the same id and sequence number. */
    CompletableFuture<?> saveSnapshot(Snapshot snapshot);

    CompletableFuture<?> deleteSnapshots(String snapshotId, SnapshotRange range);

    /**
     * Returns whether an {@linkplain Journal#deleteTo erasure} also removes the entity's snapshots, and drops those that
     * are saved too late. Otherwise the entity has to delete them.
     */
    default boolean erasesSnapshots() {
        return false;
    }

    /** Acquires the fence of a durable state and reads the state. */
    CompletableFuture<AcquiredState> acquireState(String persistenceId);

    /**
     * Replaces a durable state, or deletes it if {@code state} is null. Fails unless the fence is still held and
     * {@code revision} is the stored one plus one. A deletion keeps the fence and the revision, so a former owner
     * cannot restore the state.
     *
     * @param persistenceId the same {@code String} instance that was passed to {@link #acquireState}, because a Pekko
     *     plugin can recognize the writer by nothing else
     */
    CompletableFuture<?> writeState(String persistenceId, StateFence held, long revision, @Nullable Object state);

    /** Returns the revision of a durable state, or 0 if there is none. Leaves the fence alone if the store can. */
    CompletableFuture<Long> readStateRevision(String persistenceId);
}
