package dev.muster.persistence.store;

import dev.muster.membership.record.Witness;
import dev.muster.membership.store.AcquiredState;
import dev.muster.membership.store.Journal;
import dev.muster.membership.store.JournalEntry;
import dev.muster.membership.store.RejectedWriteException;
import dev.muster.membership.store.Snapshot;
import dev.muster.membership.store.SnapshotRange;
import dev.muster.membership.store.StateFence;
import dev.muster.membership.store.Store;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.health.JournalMetrics;
import dev.muster.persistence.plugin.LostWriteRegistry;
import dev.muster.persistence.plugin.PekkoValues;
import dev.muster.persistence.plugin.PluginFutures;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.persistence.view.ChangeLog;
import dev.muster.persistence.view.ViewStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.jspecify.annotations.Nullable;

/**
 * What the SQLite, PostgreSQL and Cassandra stores have in common: serialization, metrics, and the reporting of lost
 * writes. A subclass provides the operations on serialized values. Obtain an instance from {@link OpenStores}. Its
 * {@link EventLog} is named in the journal's settings, because applications can replace it or turn it off.
 *
 * <p>Only {@link #close} and the calls of a {@link StoreReader} block.
 */
public abstract class DatabaseStore implements Store, AutoCloseable {
    private final Serialization serialization;
    private final JournalMetrics metrics;
    private final LostWriteRegistry lostWrites;
    private final Executor dispatcher;

    protected DatabaseStore(ExtendedActorSystem system) {
        this.serialization = SerializationExtension.get(system);
        this.metrics = JournalMetrics.of(system);
        this.lostWrites = LostWriteRegistry.of(system);
        this.dispatcher = system.dispatcher();
    }

    /** Returns a new handle on the events of a persistence id. It holds no fence yet, and closing it is optional. */
    public abstract EntityJournal journalOf(String persistenceId);

    public abstract Snapshots snapshots();

    public abstract States states();

    public abstract Erasures erasures();

    public abstract Restores restores();

    /** Returns the rows of views, or empty if this kind of store cannot hold them. Creates no table. */
    public abstract Optional<ViewStore> viewStore();

    @Override
    public boolean erasesSnapshots() {
        return true;
    }

    /** Returns the log of changes that views follow. */
    public abstract ChangeLog changeLog();

    /** Opens a reader for one task; the caller closes it. */
    public abstract StoreReader openReader();

    /** Returns the access to a cluster's membership record, which is usable until the actor system terminates. */
    public abstract Witness witness(String clusterName);

    @Override
    public abstract void close();

    /** Returns a journal that counts as a writer in the metrics until it is closed. */
    @Override
    public final Journal openJournal(String persistenceId) {
        Journal opened = new SerializingJournal(persistenceId);
        metrics.countWriters(1);
        return opened;
    }

    @Override
    public final CompletableFuture<Optional<Snapshot>> loadSnapshot(String snapshotId, SnapshotRange range) {
        return snapshots()
                .loadNewest(snapshotId, PekkoValues.toCriteria(range))
                .thenApply(found -> found.map(newest -> PekkoValues.toSnapshot(newest.metadata(), newest.snapshot())));
    }

    @Override
    public final CompletableFuture<?> saveSnapshot(Snapshot snapshot) {
        SnapshotMetadata metadata = PekkoValues.metadataOf(snapshot);
        try {
            return snapshots()
                    .save(
                            metadata,
                            SerializedValue.serialize(serialization, snapshot.state()),
                            SerializedValue.serializeMetadata(serialization, metadata.metadata()));
        } catch (Exception unserializable) { // Pekko throws checked exceptions that it does not declare.
            return CompletableFuture.failedFuture(unserializable);
        }
    }

    @Override
    public final CompletableFuture<?> deleteSnapshots(String snapshotId, SnapshotRange range) {
        return snapshots().delete(snapshotId, PekkoValues.toCriteria(range));
    }

    @Override
    public final CompletableFuture<AcquiredState> acquireState(String persistenceId) {
        return lostWrites
                .recoverIfIntact(persistenceId, () -> states().acquireFence(persistenceId))
                .thenApplyAsync(
                        fenced -> new AcquiredState(
                                fenced.fence(),
                                Optional.ofNullable(fenced.state().deserialize(serialization))),
                        dispatcher);
    }

    @Override
    public final CompletableFuture<?> writeState(
            String persistenceId, StateFence held, long revision, @Nullable Object state) {
        SerializedValue serialized;
        try {
            serialized = state == null ? SerializedValue.ABSENT : SerializedValue.serialize(serialization, state);
        } catch (Exception unserializable) { // Any exception from a user's serializer rejects only this write.
            metrics.countRejected();
            return CompletableFuture.failedFuture(unserializable);
        }
        return recordOutcome(states().write(persistenceId, held, revision, serialized), metrics::countWrittenState);
    }

    @Override
    public final CompletableFuture<Long> readStateRevision(String persistenceId) {
        return states().readRevision(persistenceId);
    }

    private CompletableFuture<?> recordOutcome(CompletableFuture<?> write, Runnable countSuccess) {
        return write.whenComplete((done, failure) -> {
            if (failure == null) {
                countSuccess.run();
            } else {
                lostWrites.reportIfLoss(failure);
                metrics.countFailure(PluginFutures.unwrap(failure));
            }
        });
    }

    private final class SerializingJournal implements Journal {
        private final String persistenceId;
        private final EntityJournal events;

        SerializingJournal(String persistenceId) {
            this.persistenceId = persistenceId;
            this.events = journalOf(persistenceId);
        }

        @Override
        public CompletableFuture<Long> acquireFence(long fromSequenceNr) {
            return lostWrites.recoverIfIntact(persistenceId, () -> events.acquireFence(fromSequenceNr));
        }

        @Override
        public CompletableFuture<Optional<Contents>> beginRecovery(String otherSnapshotId) {
            return lostWrites
                    .recoverIfIntact(persistenceId, () -> events.acquireFenceAndLookForSnapshots(otherSnapshotId))
                    .thenApply(Optional::of);
        }

        @Override
        public CompletableFuture<?> replay(
                long fromSequenceNr, long toSequenceNr, long maxEntries, Consumer<JournalEntry> consumer) {
            return events.replay(
                    fromSequenceNr, toSequenceNr, maxEntries, event -> consumer.accept(PekkoValues.toEntry(event)));
        }

        @Override
        public CompletableFuture<?> append(List<JournalEntry> entries) {
            List<SerializedEvent> serialized = new ArrayList<>(entries.size());
            for (JournalEntry entry : entries) {
                try {
                    serialized.add(SerializedEvent.serialize(PekkoValues.toEvent(persistenceId, entry), serialization));
                } catch (Exception unserializable) { // Pekko throws checked exceptions that it does not declare.
                    metrics.countRejected();
                    return CompletableFuture.failedFuture(
                            new RejectedWriteException(entry.sequenceNr(), unserializable));
                }
            }
            int count = entries.size();
            return recordOutcome(events.append(serialized), () -> metrics.countWritten(count));
        }

        @Override
        public CompletableFuture<?> deleteTo(long sequenceNr) {
            return recordOutcome(events.deleteTo(sequenceNr), () -> {});
        }

        @Override
        public void close() {
            events.close();
            metrics.countWriters(-1);
        }
    }
}
