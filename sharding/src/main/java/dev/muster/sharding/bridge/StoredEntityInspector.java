package dev.muster.sharding.bridge;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.WireCodec;
import dev.muster.sharding.entity.EntityTypeContext;
import dev.muster.sharding.storage.StateRebuilder;
import dev.muster.sharding.storage.StoredEvent;
import dev.muster.sharding.storage.StoredState;
import dev.muster.sharding.storage.TypeStorage;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.jspecify.annotations.Nullable;

/**
 * Turns what the entities of one type have stored into JSON, in the form that this release gives it. What this release cannot read is shown as it is
 * stored. Thread safe.
 */
public final class StoredEntityInspector {
    private final EntityTypeContext typeContext;
    private final TypeProtocol protocol;

    /**
     * An event or a state.
     *
     * @param name that of its type on the wire
     * @param bytes how large it is when it is stored
     */
    public record JsonValue(String name, JsonNode json, int bytes) {}

    /**
     * A state that was made of a snapshot and events.
     *
     * @param state null if it cannot be told
     * @param sequenceNr up to which it has the events
     * @param fault why it cannot be told, or what it lacks; null if all is well
     * @param isEmpty whether the entity has never stored anything, or was erased since
     */
    public record RebuiltState(
            @Nullable JsonNode state,
            long sequenceNr,
            @Nullable String fault,
            boolean isEmpty) {}

    /** The events of one entity. */
    public interface EventSource {
        /** Feeds those from a sequence number on to a consumer, and then gives the highest number that the entity had used when this began. */
        long replay(long fromSequenceNr, Consumer<PersistentRepr> eventConsumer);
    }

    StoredEntityInspector(EntityTypeContext typeContext) {
        this.typeContext = typeContext;
        this.protocol = typeContext.protocol();
    }

    /** Under which name one of its entities is stored. */
    public String persistenceIdOf(String entityId) {
        return TypeStorage.persistenceIdOf(protocol.name(), entityId);
    }

    /** Whether its entities store events or states. */
    public boolean isPersistent() {
        return protocol.isPersistent();
    }

    /** Whether they store events. */
    public boolean isEventSourced() {
        return protocol.isEventSourced();
    }

    /** The event in what a journal has stored; empty for what an entity remembers beside its events. */
    public Optional<JsonValue> inspectEvent(Object stored) {
        return stored instanceof StoredEvent event
                ? Optional.of(toJsonUpcastIfPossible(
                        event.event(), encoded -> protocol.encodeEvent(protocol.decodeEvent(encoded))))
                : Optional.empty();
    }

    /**
     * The state in what a state store has stored.
     *
     * @throws IllegalStateException if it is none of an entity
     */
    public JsonValue inspectState(Object stored) {
        if (stored instanceof StoredState state) {
            return toJsonUpcastIfPossible(
                    state.state(), encoded -> protocol.encodeState(protocol.decodeState(encoded)));
        }
        throw new IllegalStateException("expected an entity's state in the store, but found a "
                + stored.getClass().getName());
    }

    /**
     * The state that an event-sourced entity would recover.
     *
     * @param snapshotLoader gives the newest that is stored under an id
     */
    public RebuiltState rebuildState(
            String entityId, Function<String, Optional<SelectedSnapshot>> snapshotLoader, EventSource eventSource) {
        StateRebuilder.Result result = StateRebuilder.rebuild(
                typeContext.createStorage(),
                entityId,
                () -> typeContext.createBehavior(entityId),
                snapshotLoader,
                eventSource::replay);
        Object state = result.state();
        try {
            JsonNode json =
                    state == null ? null : toJson(protocol.encodeState(state)).json();
            return new RebuiltState(json, result.sequenceNr(), result.fault(), result.isEmpty());
        } catch (UnserializableMessage tooLarge) {
            return new RebuiltState(null, result.sequenceNr(), tooLarge.getMessage(), false);
        }
    }

    private static JsonValue toJsonUpcastIfPossible(EncodedValue stored, UnaryOperator<EncodedValue> upcast) {
        try {
            return toJson(upcast.apply(stored));
        } catch (Exception unreadable) { // upcasts may throw anything
            return toJson(stored);
        }
    }

    private static JsonValue toJson(EncodedValue encoded) {
        return new JsonValue(
                encoded.name(),
                WireCodec.readTree(encoded.cbor().bytes()),
                encoded.cbor().size());
    }
}
