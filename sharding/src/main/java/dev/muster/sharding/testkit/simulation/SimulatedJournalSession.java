package dev.muster.sharding.testkit.simulation;

import dev.muster.sharding.core.journal.JournalSession;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;

/** Connects one entity instance to the {@link SimulatedStore}. */
record SimulatedJournalSession(SimulatedStore store, String persistenceId) implements JournalSession {
    @Override
    public CompletableFuture<List<SelectedSnapshot>> loadSnapshots(String firstId, String secondId) {
        return store.read(
                persistenceId,
                data -> Stream.of(firstId, secondId)
                        .flatMap(id -> store.dataOf(id).latestSnapshot(Long.MAX_VALUE).stream())
                        .toList());
    }

    @Override
    public CompletableFuture<Long> replay(
            long fromSequenceNr, Consumer<PersistentRepr> consumer, CompletableFuture<?> applied) {
        record Read(List<StoredData.JournalEntry> entries, long highestSequenceNr) {}
        return store.read(
                        persistenceId,
                        data -> new Read(
                                List.copyOf(data.journal()
                                        .tailMap(fromSequenceNr, true)
                                        .values()),
                                data.highestSequenceNr()))
                .thenApply(read -> {
                    read.entries().forEach(entry -> consumer.accept(toEntry(entry.sequenceNr(), entry.payload())));
                    return read.highestSequenceNr();
                });
    }

    @Override
    public CompletableFuture<?> append(long firstSequenceNr, List<?> payloads) {
        List<PersistentRepr> entries = new ArrayList<>();
        payloads.forEach(payload -> entries.add(toEntry(firstSequenceNr + entries.size(), payload)));
        return store.append(persistenceId, entries);
    }

    @Override
    public CompletableFuture<?> deleteTo(long sequenceNr) {
        return store.deleteJournalTo(persistenceId, sequenceNr);
    }

    @Override
    public CompletableFuture<?> saveSnapshot(SnapshotMetadata metadata, Object snapshot) {
        return store.changeSnapshots(metadata.persistenceId(), data -> data.saveSnapshot(metadata, snapshot));
    }

    @Override
    public CompletableFuture<?> deleteSnapshots(String snapshotId, long toSequenceNr) {
        return store.changeSnapshots(
                snapshotId,
                data -> data.deleteSnapshots(SnapshotSelectionCriteria.create(toSequenceNr, Long.MAX_VALUE)));
    }

    @Override
    public void close() {}

    private PersistentRepr toEntry(long sequenceNr, Object payload) {
        return PersistentRepr.apply(payload, sequenceNr, persistenceId, "", false, ActorRef.noSender(), "");
    }
}
