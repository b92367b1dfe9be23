package dev.muster.runtime.node;

import dev.muster.crdt.ReplicatedData;
import dev.muster.runtime.EntityIds;
import dev.muster.runtime.ViewQuery;
import dev.muster.runtime.view.ViewDefinition;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Feed;
import java.util.Optional;

/** What an entity can read through its node, which is a real one or that of a test kit. */
public interface Reach {
    /** Reads the ids of one entity type. */
    interface IdReader {
        /** Blocks until it has the page after a cursor, or the first one. */
        EntityIds.Page read(Optional<String> cursor, int limit);
    }

    ReplicatedData replicated();

    <T extends EventSourcedEntity<T, S, V>, S, V> Feed<V> eventsOf(Class<T> type, String id);

    <R> ViewQuery<R> query(ViewDefinition<R> view);

    IdReader idsOf(Class<?> type);
}
