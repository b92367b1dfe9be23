package dev.muster.sharding.testkit.simulation;

import dev.muster.membership.store.AcquiredState;
import dev.muster.membership.store.InMemoryStore;
import dev.muster.membership.store.Journal;
import dev.muster.membership.store.JournalEntry;
import dev.muster.membership.store.Snapshot;
import dev.muster.membership.store.SnapshotRange;
import dev.muster.membership.store.StateFence;
import dev.muster.membership.store.Store;
import dev.muster.sharding.testkit.simulation.SimulatedStore.Access;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Store} of a simulated actor system. It sends each operation to the {@link InMemoryStore} of the current
 * simulation through {@link SimulatedStore#start}, which adds latency and faults. Not thread safe.
 */
final class SimulatedStoreClient implements Store {
    private final Supplier<SimulatedStore> current;

    /** Takes a supplier, because an actor system serves one simulation after another. */
    SimulatedStoreClient(Supplier<SimulatedStore> current) {
        this.current = current;
    }

    @Override
    public Journal openJournal(String persistenceId) {
        SimulatedStore store = current.get();
        return new SimulatedJournal(store, persistenceId, store.memory().openJournal(persistenceId));
    }

    @Override
    public CompletableFuture<Optional<Snapshot>> loadSnapshot(String snapshotId, SnapshotRange range) {
        SimulatedStore store = current.get();
        return store.start(Access.READ, snapshotId, () -> store.memory().loadSnapshot(snapshotId, range));
    }

    @Override
    public CompletableFuture<?> saveSnapshot(Snapshot snapshot) {
        SimulatedStore store = current.get();
        return store.start(
                Access.MAINTENANCE,
                snapshot.id(),
                () -> store.dataOf(snapshot.id()).saveSnapshot(snapshot));
    }

    @Override
    public CompletableFuture<?> deleteSnapshots(String snapshotId, SnapshotRange range) {
        SimulatedStore store = current.get();
        return store.start(Access.MAINTENANCE, snapshotId, () -> store.memory().deleteSnapshots(snapshotId, range));
    }

    @Override
    public boolean erasesSnapshots() {
        return true;
    }

    @Override
    public CompletableFuture<AcquiredState> acquireState(String persistenceId) {
        SimulatedStore store = current.get();
        return store.start(Access.READ, persistenceId, () -> store.memory().acquireState(persistenceId));
    }

    @Override
    public CompletableFuture<?> writeState(
            String persistenceId, StateFence held, long revision, @Nullable Object state) {
        SimulatedStore store = current.get();
        return store.start(Access.COMMIT, persistenceId, () -> store.commitState(persistenceId, held, revision, state));
    }

    @Override
    public CompletableFuture<Long> readStateRevision(String persistenceId) {
        SimulatedStore store = current.get();
        return store.start(Access.READ, persistenceId, () -> store.memory().readStateRevision(persistenceId));
    }

    private record SimulatedJournal(SimulatedStore store, String persistenceId, Journal handle) implements Journal {
        @Override
        public CompletableFuture<Long> acquireFence(long fromSequenceNr) {
            return store.start(Access.READ, persistenceId, () -> handle.acquireFence(fromSequenceNr));
        }

        @Override
        public CompletableFuture<Optional<Contents>> beginRecovery(String otherSnapshotId) {
            return store.start(Access.READ, persistenceId, () -> handle.beginRecovery(otherSnapshotId));
        }

        /** The entries reach the consumer with the response. */
        @Override
        public CompletableFuture<?> replay(
                long fromSequenceNr, long toSequenceNr, long maxEntries, Consumer<JournalEntry> consumer) {
            List<JournalEntry> entries = new ArrayList<>();
            return store.start(
                            Access.READ,
                            persistenceId,
                            () -> handle.replay(fromSequenceNr, toSequenceNr, maxEntries, entries::add))
                    .thenRun(() -> entries.forEach(consumer));
        }

        @Override
        public CompletableFuture<?> append(List<JournalEntry> entries) {
            return store.append(persistenceId, handle, entries);
        }

        @Override
        public CompletableFuture<?> deleteTo(long sequenceNr) {
            return store.start(
                    Access.COMMIT, persistenceId, () -> store.commitDeletion(persistenceId, handle, sequenceNr));
        }

        @Override
        public void close() {
            handle.close();
        }
    }
}
