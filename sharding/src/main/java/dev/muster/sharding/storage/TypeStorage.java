package dev.muster.sharding.storage;

import dev.muster.sharding.SnapshotSettings;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.Rollout;
import dev.muster.sharding.codec.StateForm.Use;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.delivery.LedgerPart;
import dev.muster.sharding.storage.RecoveryPlan.Found;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;

/**
 * How the entities of one type are stored.
 *
 * @param rollout whether another release serves the type, too
 * @param rebuilds lets the node's entities wait for each other when they have a long history to replay
 */
public record TypeStorage(TypeProtocol protocol, Rollout rollout, SnapshotSettings snapshots, Rebuilds rebuilds) {
    /**
     * Where one instance of an entity keeps what it decides to keep.
     *
     * @param ownerActor that of its shard
     */
    public Storage open(Storage.Client entity, ActorRef ownerActor, ActorSystem system) {
        if (protocol.isEventSourced()) {
            return new EventStorage(entity, this, ownerActor);
        }
        return protocol.isDurable() ? new StateStorage(entity, this, states(system)) : Storage.NONE;
    }

    /**
     * Where entities store their state as a whole. Opened by Pekko when it is first asked for.
     *
     * @throws IllegalArgumentException when the actor system has no durable state store
     */
    @SuppressWarnings("unchecked") // Pekko has no type for the class of a generic store
    public static DurableStateUpdateStore<Object> states(ActorSystem system) {
        return DurableStateStoreRegistry.get(system).getDurableStateStoreFor(DurableStateUpdateStore.class, "");
    }

    /** Under which name an entity is stored. */
    public static String persistenceIdOf(String typeName, String entityId) {
        return typeName + "|" + entityId;
    }

    /**
     * The event in what a journal has stored.
     *
     * @throws UnserializableMessage when it is no event of this type
     */
    public Object eventIn(Object stored) {
        if (stored instanceof StoredEvent event) {
            return protocol.event(event.event());
        }
        throw new UnserializableMessage(
                "the journal has a " + stored.getClass().getName() + " as an event of " + protocol.name());
    }

    /** What a snapshot is good for. One that cannot be decoded is of no use, and {@code unreadable} hears why. */
    Found found(SnapshotPlace place, SelectedSnapshot snapshot, Consumer<UnserializableMessage> unreadable) {
        long sequenceNr = snapshot.metadata().sequenceNr();
        if (snapshot.snapshot() instanceof StoredState stored) {
            Object mark = snapshot.metadata().metadata().getOrElse(() -> null);
            Use use = protocol.stateForm().useOf(stored.state(), mark == null ? null : mark.toString());
            try {
                Object state = use == Use.NEVER ? null : protocol.state(stored.state());
                return new Found(place, sequenceNr, use, state, stored.ledger());
            } catch (UnserializableMessage failure) {
                unreadable.accept(failure);
            }
        }
        return new Found(place, sequenceNr, Use.NEVER, null, LedgerPart.NOTHING);
    }
}
