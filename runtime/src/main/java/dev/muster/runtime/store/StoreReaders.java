package dev.muster.runtime.store;

import dev.muster.persistence.reading.StoreReader;
import dev.muster.sharding.bridge.StoredEntityInspector;
import dev.muster.sharding.startup.StoreView;
import java.util.Optional;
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

    private record ReaderBackedView(StoreReader reader) implements StoreView {
        @Override
        public Optional<Object> readState(String persistenceId) {
            return reader.readState(persistenceId).map(StoreReader.StoredState::value);
        }

        @Override
        public StateIdPage readStateIds(String entityType, Optional<String> after) {
            StoreReader.IdPage page =
                    reader.listIds(entityType, StoreReader.IdSource.STATES, after, StoreReader.MAX_IDS_PER_PAGE);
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
