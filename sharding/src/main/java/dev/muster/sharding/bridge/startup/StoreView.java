package dev.muster.sharding.bridge.startup;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;

/**
 * Read-only access to a store that takes no write fences. The runtime module supplies the implementation, because this
 * module does not depend on the stores. A view serves one short task on one thread. Methods block, and throw
 * {@link IllegalStateException} if the store fails.
 */
public interface StoreView extends AutoCloseable {
    /**
     * One page of the persistence ids of an entity type.
     *
     * @param next the position from which to continue; empty after the last page
     */
    record StateIdPage(List<String> ids, Optional<String> next) {}

    Optional<Object> readState(String persistenceId);

    /**
     * Returns one page of the persistence ids of an entity type's states; {@code after} is empty for the first page.
     */
    StateIdPage readStateIds(String entityType, Optional<String> after);

    /** Returns one page of the persistence ids of an entity type's journals, except for erased ones. */
    StateIdPage readJournalIds(String entityType, Optional<String> after);

    Optional<SelectedSnapshot> readLatestSnapshot(String persistenceId);

    /** Returns the highest sequence number that was ever used, or 0 if there is none. */
    long readHighestSequenceNr(String persistenceId);

    /** Passes the events between two sequence numbers, both inclusive, to a consumer in order. */
    void replay(String persistenceId, long fromSequenceNr, long toSequenceNr, Consumer<PersistentRepr> consumer);

    @Override
    void close();
}
