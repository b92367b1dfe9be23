package dev.muster.sharding.storage;

import dev.muster.sharding.SnapshotSettings;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.RolloutGuard;
import dev.muster.sharding.codec.SnapshotSchema.Usability;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.delivery.DeliveryRecord;
import dev.muster.sharding.storage.RecoveryPlan.Candidate;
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
 * @param rebuildLimiter lets the node's entities wait for each other when they have a long history to replay
 */
public record TypeStorage(
        TypeProtocol protocol, RolloutGuard rollout, SnapshotSettings snapshots, RebuildLimiter rebuildLimiter) {
    /**
     * Where one instance of an entity keeps what it decides to keep.
     *
     * @param ownerActor that of its shard
     */
    public EntityStorage open(EntityStorage.Client entity, ActorRef ownerActor, ActorSystem system) {
        if (protocol.isEventSourced()) {
            return new EventStorage(entity, this, ownerActor);
        }
        return protocol.isDurable() ? new StateStorage(entity, this, durableStateStore(system)) : EntityStorage.NONE;
    }

    /**
     * Where entities store their state as a whole. Opened by Pekko when it is first asked for.
     *
     * @throws IllegalArgumentException when the actor system has no durable state store
     */
    @SuppressWarnings("unchecked") // Pekko has no type for the class of a generic store
    public static DurableStateUpdateStore<Object> durableStateStore(ActorSystem system) {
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
    public Object decodeEvent(Object stored) {
        if (stored instanceof StoredEvent event) {
            return protocol.decodeEvent(event.event());
        }
        throw new UnserializableMessage("the journal contains a "
                + stored.getClass().getName() + " where an event of " + protocol.name() + " was expected");
    }

    /** What a snapshot is good for. One that cannot be decoded is of no use, and {@code onUnreadable} hears why. */
    Candidate evaluateSnapshot(
            SnapshotSlot slot, SelectedSnapshot snapshot, Consumer<UnserializableMessage> onUnreadable) {
        long sequenceNr = snapshot.metadata().sequenceNr();
        if (snapshot.snapshot() instanceof StoredState stored) {
            Object marker = snapshot.metadata().metadata().getOrElse(() -> null);
            Usability usability =
                    protocol.snapshotSchema().usabilityOf(stored.state(), marker == null ? null : marker.toString());
            try {
                Object state = usability == Usability.UNUSABLE ? null : protocol.decodeState(stored.state());
                return new Candidate(slot, sequenceNr, usability, state, stored.deliveryState());
            } catch (UnserializableMessage failure) {
                onUnreadable.accept(failure);
            }
        }
        return new Candidate(slot, sequenceNr, Usability.UNUSABLE, null, DeliveryRecord.EMPTY);
    }
}
