package dev.muster.sharding.testkit;

import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entities.storage.StoredEvent;
import dev.muster.entities.storage.StoredState;
import dev.muster.entities.storage.TypeStorage;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.membership.store.InMemoryStore;
import dev.muster.membership.store.Snapshot;
import dev.muster.sharding.EventWithContext;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.SimulatedStore;
import dev.muster.sharding.testkit.simulation.StoredData;
import dev.muster.sharding.testkit.simulation.StoredEntity;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.persistence.SelectedSnapshot;

/** Reads and replaces what the entity of a kit has in the {@link SimulatedStore}, without activating the entity. */
final class KitStoreView {
    private final SimulatedCluster cluster;
    private final EntityTypeContext typeContext;
    private final TypeProtocol protocol;
    private final String id;
    private final String persistenceId;

    KitStoreView(SimulatedCluster cluster, EntityTypeContext typeContext, String id) {
        this.cluster = cluster;
        this.typeContext = typeContext;
        this.protocol = typeContext.protocol();
        this.id = id;
        this.persistenceId = TypeStorage.persistenceIdOf(protocol.name(), id);
    }

    String persistenceId() {
        return persistenceId;
    }

    long highestSequenceNr() {
        return data().highestSequenceNr();
    }

    /** Returns all events since the last erasure, including those that were deleted after a snapshot. */
    List<EventWithContext<Object>> events() {
        return new StoredEntity(cluster.store(), typeContext, id).eventsWithContexts();
    }

    List<Object> eventsAfter(long sequenceNr) {
        List<Object> events = new ArrayList<>();
        for (InMemoryStore.Row entry :
                data().journal().tailMap(sequenceNr, false).values()) {
            if (entry.payload() instanceof StoredEvent stored) {
                events.add(protocol.decodeEvent(stored.event()).valueEvenIfPartial());
            }
        }
        return events;
    }

    /** Returns the state that the entity would recover. */
    Object state() {
        SelectedSnapshot snapshot = data().latestSnapshot(Long.MAX_VALUE).orElse(null);
        if (snapshot == null || !(snapshot.snapshot() instanceof StoredState stored)) {
            return new StoredEntity(cluster.store(), typeContext, id).state();
        }
        EntityBehavior behavior = typeContext.createBehavior(id);
        behavior.restoreState(protocol.decodeState(stored.state()).valueEvenIfPartial());
        eventsAfter(snapshot.metadata().sequenceNr()).forEach(behavior::replayEvent);
        return behavior.state();
    }

    /** Checks that events of an earlier release can be read, and returns an action that replaces all data with them. */
    Runnable prepareEvents(List<Object> events) {
        List<EncodedValue> encoded =
                events.stream().map(protocol::encodeEventAsDeclaredVersion).toList();
        encoded.forEach(protocol::decodeEvent);
        return () -> {
            cluster.store().clear();
            encoded.forEach(event -> data().append(new StoredEvent(protocol.name(), event)));
        };
    }

    /** Checks that a state of an earlier release can be read, and returns an action that replaces all data with it. */
    Runnable prepareState(Object state) {
        EncodedValue encoded = protocol.encodeStateAsDeclaredVersion(state);
        Object decoded = protocol.decodeState(encoded).valueEvenIfPartial();
        // A snapshot is stored in its current form, because recovery prefers the events to an older one.
        StoredState stored = new StoredState(protocol.isDurable() ? encoded : protocol.encodeState(decoded));
        return () -> {
            cluster.store().clear();
            if (protocol.isDurable()) {
                data().writeState(stored);
            } else {
                data().saveSnapshot(new Snapshot(
                                persistenceId,
                                0,
                                0,
                                stored,
                                protocol.snapshotSchema().fingerprint()))
                        .join();
            }
        };
    }

    private StoredData data() {
        return cluster.store().dataOf(persistenceId);
    }
}
