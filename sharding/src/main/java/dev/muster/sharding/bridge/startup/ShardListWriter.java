package dev.muster.sharding.bridge.startup;

import dev.muster.entities.journal.JournalSession;
import dev.muster.entities.journal.SystemStore;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.apache.pekko.persistence.SnapshotMetadata;

/**
 * Writes one of the journals that are kept per shard, in place of the actor that normally owns it. Methods block, and
 * throw {@link IllegalStateException} if the store fails or another writer has taken the journal fence. Not thread
 * safe.
 */
final class ShardListWriter implements AutoCloseable {
    private final String persistenceId;
    private final JournalSession session;
    private long highestSequenceNr;

    ShardListWriter(SystemStore store, String persistenceId) {
        this.persistenceId = persistenceId;
        this.session = store.openJournal(persistenceId);
    }

    /** Acquires the journal fence, which must precede all writes, and returns the highest sequence number. */
    long acquireFence() {
        long snapshotNr = await(session.loadSnapshot())
                .map(found -> found.metadata().sequenceNr())
                .orElse(0L);
        highestSequenceNr = Math.max(snapshotNr, await(session.replay(snapshotNr + 1, event -> {})));
        return highestSequenceNr;
    }

    void append(Object event) {
        await(session.append(highestSequenceNr + 1, List.of(event)));
        highestSequenceNr++;
    }

    /**
     * Replaces the contents, which change atomically when the snapshot is saved. The history is then deleted, because
     * erasing an entity removes its id only from the history of its current shard.
     *
     * @param emptyEvent an event without effect; it checks the fence and gives the snapshot a new sequence number
     */
    void replace(Object emptyEvent, Object snapshot) {
        append(emptyEvent);
        await(session.saveSnapshot(new SnapshotMetadata(persistenceId, highestSequenceNr, 0), snapshot));
        await(session.deleteTo(highestSequenceNr));
        await(session.deleteSnapshots(persistenceId, highestSequenceNr - 1));
    }

    @Override
    public void close() {
        session.close();
    }

    private <T> T await(CompletableFuture<T> operation) {
        try {
            return operation.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while writing [" + persistenceId + "]", e);
        } catch (ExecutionException e) {
            throw new IllegalStateException("failed to write [" + persistenceId + "]: " + e.getCause(), e);
        }
    }
}
