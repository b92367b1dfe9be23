package dev.muster.runtime.store;

import dev.muster.persistence.reading.StoreReader;
import dev.muster.sharding.bridge.StoredEntityInspector;
import dev.muster.sharding.bridge.startup.StoreView;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;

/** Connects the reader of a node's store to the sharding module. */
public final class StoreReaders {
    private StoreReaders() {}

    /**
     * Opens a reader as a {@link StoreView}, for the startup checks in the sharding module, which cannot depend on the
     * persistence module.
     */
    public static StoreView openView(ClassicActorSystemProvider system) {
        return new ReaderBackedView(NodeStore.open(system).openReader());
    }

    /**
     * Returns the table in which to look for the ids of an entity type.
     *
     * @throws IllegalArgumentException if the type stores nothing
     */
    public static StoreReader.IdSource idSourceOf(StoredEntityInspector type) {
        type.requirePersistent();
        return type.isEventSourced() ? StoreReader.IdSource.JOURNALS : StoreReader.IdSource.STATES;
    }

    /**
     * Reads a durable state including the patches that follow its record. The revision and the time are those of the
     * record.
     */
    public static Optional<StoreReader.StoredState> readCurrentState(StoreReader reader, String persistenceId) {
        AtomicReference<Optional<StoreReader.StoredState>> lastRead = new AtomicReference<>(Optional.empty());
        Optional<Object> current = StoredEntityInspector.readCurrentState(
                persistenceId,
                () -> {
                    Optional<StoreReader.StoredState> record = reader.readState(persistenceId);
                    lastRead.set(record);
                    return record.map(StoreReader.StoredState::value);
                },
                logId -> (fromSequenceNr, consumer) -> reader.replayToEnd(logId, fromSequenceNr, consumer));
        return current.flatMap(value -> Objects.requireNonNull(lastRead.get())
                .map(record -> new StoreReader.StoredState(record.revision(), record.storedAt(), value)));
    }

    private record ReaderBackedView(StoreReader reader) implements StoreView {
        @Override
        public Optional<Object> readState(String persistenceId) {
            return reader.readState(persistenceId).map(StoreReader.StoredState::value);
        }

        @Override
        public StateIdPage readStateIds(String entityType, Optional<String> after) {
            return readIds(entityType, StoreReader.IdSource.STATES, after);
        }

        @Override
        public StateIdPage readJournalIds(String entityType, Optional<String> after) {
            return readIds(entityType, StoreReader.IdSource.JOURNALS, after);
        }

        private StateIdPage readIds(String entityType, StoreReader.IdSource source, Optional<String> after) {
            StoreReader.IdPage page = reader.listIds(entityType, source, after, StoreReader.MAX_IDS_PER_PAGE);
            return new StateIdPage(
                    page.ids().stream().map(id -> entityType + '|' + id).toList(), page.next());
        }

        @Override
        public Optional<SelectedSnapshot> readLatestSnapshot(String persistenceId) {
            return reader.readNewestSnapshot(persistenceId);
        }

        @Override
        public long readHighestSequenceNr(String persistenceId) {
            return reader.readHighestSequenceNr(persistenceId);
        }

        @Override
        public void replay(
                String persistenceId, long fromSequenceNr, long toSequenceNr, Consumer<PersistentRepr> into) {
            reader.replay(persistenceId, fromSequenceNr, toSequenceNr, into);
        }

        @Override
        public void close() {
            reader.close();
        }
    }
}
