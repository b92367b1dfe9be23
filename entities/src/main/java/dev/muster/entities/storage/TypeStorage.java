package dev.muster.entities.storage;

import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entities.journal.SystemStore;
import dev.muster.entities.storage.RecoveryPlan.Candidate;
import dev.muster.entityapi.codec.Decoded;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.entityapi.protocol.SnapshotSchema;
import dev.muster.entityapi.protocol.SnapshotSchema.Usability;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.schema.UnreadComponent;
import dev.muster.membership.wire.Extension;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.sharding.SnapshotSettings;
import dev.muster.sharding.UnserializableMessage;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.jspecify.annotations.Nullable;

/**
 * The persistence configuration of one entity type, and the factory for the storage of its instances.
 *
 * @param rollout tracks whether another release also hosts this type
 * @param rebuildLimiter lets only one entity on the node replay a long event history at a time
 */
public record TypeStorage(
        TypeProtocol protocol, RolloutGuard rollout, SnapshotSettings snapshots, RebuildLimiter rebuildLimiter) {
    /** Creates the storage for one entity instance. */
    public EntityStorage open(EntityStorage.Client entity, ActorSystem system, MemoryBudget budget) {
        if (protocol.isEventSourced()) {
            return new EventStorage(entity, this, SystemStore.of(system), budget);
        }
        return protocol.isDurable()
                ? new StateStorage(entity, this, SystemStore.of(system).requireStates(), Platform.of(system))
                : EntityStorage.NONE;
    }

    /** Throws {@link IllegalArgumentException} unless the entity type is event sourced or durable. */
    public static void requirePersistent(TypeProtocol protocol) {
        if (!protocol.isPersistent()) {
            throw new IllegalArgumentException(
                    protocol.name() + " stores nothing: its entities keep their state in memory only");
        }
    }

    public static String persistenceIdOf(String typeName, String entityId) {
        return typeName + "|" + entityId;
    }

    /** Returns the ids under which the snapshots of an entity may be stored. */
    public static List<String> snapshotIdsOf(String typeName, String entityId) {
        return Stream.of(SnapshotSlot.values())
                .map(slot -> slot.snapshotIdOf(typeName, entityId))
                .toList();
    }

    /**
     * Decodes the payload of a journal entry as an event.
     *
     * @throws UnserializableMessage if it is not an event of this entity type, or this release cannot read it whole
     */
    @SuppressWarnings("NullAway") // Readers take null for a gap, as they do if an upcast returns it.
    public Object readEvent(String entityId, Object stored) {
        if (stored instanceof StoredEvent event) {
            return isGivenUp(entityId, event)
                    ? null
                    : rollout.unreadValues().requireWhole(protocol, entityId, protocol.decodeEvent(event.event()));
        }
        throw new UnserializableMessage("the journal contains a "
                + stored.getClass().getName() + " where an event of " + protocol.name() + " was expected");
    }

    /** Returns whether an operator has given up an event that this release lacks. Fails like {@link #readEvent}. */
    boolean isGivenUp(String entityId, StoredEvent stored) {
        return rollout.unreadValues().skipsEvent(protocol, entityId, stored.event());
    }

    /** Decodes the state of a durable entity or a workflow, and fails like {@link #readEvent}. */
    public Object readState(String entityId, EncodedValue stored) {
        return rollout.unreadValues().requireWhole(protocol, entityId, protocol.decodeState(stored));
    }

    /** Is like {@link #readState} for a reader other than the entity. See {@link TypeProtocol#decodeStateCopy}. */
    public Object readStateCopy(String entityId, EncodedValue stored) {
        return rollout.unreadValues().requireWhole(protocol, entityId, protocol.decodeStateCopy(stored));
    }

    /**
     * Decodes a snapshot and determines whether recovery can use it. If decoding fails, the snapshot is marked unusable
     * and the exception is passed to {@code onUnreadable}.
     */
    Candidate evaluateSnapshot(
            String entityId,
            SnapshotSlot slot,
            SelectedSnapshot snapshot,
            Consumer<UnserializableMessage> onUnreadable) {
        long sequenceNr = snapshot.metadata().sequenceNr();
        UnreadComponent unreadField = null;
        if (snapshot.snapshot() instanceof StoredState stored) {
            Usability usability = protocol.snapshotSchema().usabilityOf(stored.state(), fingerprintOf(snapshot));
            try {
                Decoded decoded = usability == Usability.UNUSABLE ? null : protocol.decodeState(stored.state());
                // The fingerprint covers all other components.
                unreadField = decoded == null
                        ? null
                        : rollout.unreadValues()
                                .findNewerField(entityId, decoded)
                                .orElse(null);
                if (decoded != null && unreadField == null) {
                    Extensions extensions = stored.deliveryState().extensions();
                    FrameReader code = extensions.find(DeliveryRecord.APPLY_CODE);
                    return new Candidate(
                            slot,
                            sequenceNr,
                            usability,
                            code != null && protocol.snapshotSchema().code().differsFrom(code.readFixed64()),
                            decoded.valueEvenIfPartial(),
                            stored.deliveryState().withExtensions(extensions.without(DeliveryRecord.APPLY_CODE)),
                            isPartial(snapshot),
                            null);
                }
            } catch (UnserializableMessage failure) {
                onUnreadable.accept(failure);
            }
        }
        return new Candidate(
                slot,
                sequenceNr,
                Usability.UNUSABLE,
                false,
                null,
                DeliveryRecord.EMPTY,
                isPartial(snapshot),
                unreadField);
    }

    /** Adds the hash of this release's code to the delivery state of a new snapshot. */
    DeliveryRecord addCodeTo(DeliveryRecord deliveryState) {
        long hash = protocol.snapshotSchema().code().hash();
        return deliveryState.withExtensions(deliveryState
                .extensions()
                .with(Extension.optional(DeliveryRecord.APPLY_CODE, out -> out.writeFixed64(hash))));
    }

    static boolean isPartial(SelectedSnapshot snapshot) {
        return SnapshotSchema.isPartial(fingerprintOf(snapshot));
    }

    /** Returns the fingerprint that was stored with a snapshot, or null if it has none. */
    public static @Nullable String fingerprintOf(SelectedSnapshot snapshot) {
        Object marker = snapshot.metadata().metadata().getOrElse(() -> null);
        return marker == null ? null : marker.toString();
    }
}
