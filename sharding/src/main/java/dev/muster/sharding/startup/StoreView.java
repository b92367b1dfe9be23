package dev.muster.sharding.startup;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;

/**
 * Reads a store without taking fences. The stores are in a module that this one does not depend on, so the runtime supplies it. One view serves one
 * short task on one thread. Calls block, and throw {@link IllegalStateException} when the store fails.
 */
public interface StoreView extends AutoCloseable {
    /**
     * One page of the persistence ids of states.
     *
     * @param next the position from which to continue; empty after the last page
     */
    record StateIdPage(List<String> ids, Optional<String> next) {}

    /** The stored state; empty if there is none. */
    Optional<Object> readState(String persistenceId);

    /** A page of the states of an entity type; {@code after} is empty for the first one. */
    StateIdPage readStateIds(String entityType, Optional<String> after);

    /** The newest snapshot. */
    Optional<SelectedSnapshot> readLatestSnapshot(String persistenceId);

    /** The highest sequence number that was ever used; 0 if none was. */
    long readHighestSequenceNr(String persistenceId);

    /** Passes the events between two sequence numbers, both included, to a consumer in order. */
    void replay(String persistenceId, long fromSequenceNr, long toSequenceNr, Consumer<PersistentRepr> consumer);

    @Override
    void close();
}
