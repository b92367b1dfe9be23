package dev.muster.runtime.node;

import dev.muster.crdt.ReplicatedData;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.runtime.EntityIds;
import dev.muster.runtime.ViewQuery;
import dev.muster.runtime.store.NodeStore;
import dev.muster.runtime.store.StoreReaders;
import dev.muster.runtime.view.ViewDefinition;
import dev.muster.runtime.view.ViewFeature;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Feed;
import dev.muster.sharding.bridge.StoredEntityInspectors;
import org.apache.pekko.actor.typed.ActorSystem;

/** The reach of a real node. Thread safe. */
public record NodeReach(NodeComponents node) implements Reach {
    @Override
    public ReplicatedData replicated() {
        return node.services().crdts();
    }

    @Override
    public <T extends EventSourcedEntity<T, S, V>, S, V> Feed<V> eventsOf(Class<T> type, String id) {
        return node.services().sharding().eventsOf(type, id);
    }

    @Override
    public <R> ViewQuery<R> query(ViewDefinition<R> view) {
        return node.feature(ViewFeature.class).views().query(view);
    }

    @Override
    public IdReader idsOf(Class<?> type) {
        ActorSystem<?> system = node.services().system();
        String name = node.services().sharding().storedName(type);
        StoreReader.IdSource source =
                StoreReaders.idSourceOf(StoredEntityInspectors.of(system).forType(name));
        return (cursor, limit) -> {
            if (system.whenTerminated().isCompleted()) {
                throw new IllegalStateException("Cannot list the ids of " + name + ", because this node has stopped");
            }
            try (StoreReader store = NodeStore.open(system).openReader()) {
                StoreReader.IdPage page = store.listIds(name, source, cursor, limit);
                return new EntityIds.Page(page.ids(), page.next());
            }
        };
    }
}
