package dev.muster.sharding.bridge;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entities.storage.PatchedState;
import dev.muster.entities.storage.StateRebuilder;
import dev.muster.entities.storage.StoredEvent;
import dev.muster.entities.storage.StoredState;
import dev.muster.entities.storage.TypeStorage;
import dev.muster.entities.storage.UnreadableData;
import dev.muster.entityapi.codec.Decoded;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.InitialNotes;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.schema.Waiver;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.workflows.runner.UnreadableWorkflows;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.jspecify.annotations.Nullable;

/**
 * Converts the stored events and states of one entity type to JSON for the admin API. Values are upcast to their
 * current schema; a value that this release cannot read is shown exactly as stored. Thread safe.
 */
public final class StoredEntityInspector {
    private final EntityTypeContext typeContext;
    private final TypeProtocol protocol;

    /**
     * An event or a state as JSON.
     *
     * @param name the wire name of its type
     * @param bytes its encoded size
     */
    public record JsonValue(String name, JsonNode json, int bytes) {}

    /**
     * A state that was rebuilt from a snapshot and events.
     *
     * @param state the state as JSON, or null if it could not be rebuilt
     * @param sequenceNr the sequence number of the last event that it includes
     * @param fault why the state is missing or incomplete, or null if it is complete
     * @param isEmpty whether the entity has never stored anything or has been erased
     */
    public record RebuiltState(
            @Nullable JsonNode state,
            long sequenceNr,
            @Nullable String fault,
            boolean isEmpty) {}

    /** Reads the stored events of one entity. */
    public interface EventSource {
        /**
         * Passes the events from the given sequence number onward to the consumer. Returns the entity's highest
         * sequence number as of the start of the replay.
         */
        long replay(long fromSequenceNr, Consumer<PersistentRepr> eventConsumer);
    }

    StoredEntityInspector(EntityTypeContext typeContext) {
        this.typeContext = typeContext;
        this.protocol = typeContext.protocol();
    }

    public String persistenceIdOf(String entityId) {
        return TypeStorage.persistenceIdOf(protocol.name(), entityId);
    }

    /** Throws {@link IllegalArgumentException} unless the entity type is event sourced or durable. */
    public void requirePersistent() {
        TypeStorage.requirePersistent(protocol);
    }

    public CommittedStates committedStates() {
        return new CommittedStates(typeContext);
    }

    public boolean isPersistent() {
        return protocol.isPersistent();
    }

    public boolean isEventSourced() {
        return protocol.isEventSourced();
    }

    /**
     * Converts a journal payload to JSON. Returns an empty result if the payload is not an event but only delivery
     * state, such as stored replies.
     */
    public Optional<JsonValue> inspectEvent(Object stored) {
        return stored instanceof StoredEvent event
                ? Optional.of(toJsonUpcastIfPossible(
                        event.event(), encoded -> protocol.encodeEvent(wholeValueOf(protocol.decodeEvent(encoded)))))
                : Optional.empty();
    }

    /**
     * Returns the committed value of a durable entity. During a large fan-out, the record of a workflow is only a
     * checkpoint: its phase, step and stuck flag are current, but the rest needs the patches that follow it.
     *
     * @param records reads the entity's record from the durable state store
     * @param journals returns the journal of a persistence id
     * @throws IllegalStateException if patches are missing or damaged
     */
    public static Optional<Object> readCurrentState(
            String persistenceId, Supplier<Optional<Object>> records, Function<String, EventSource> journals) {
        return PatchedState.read(records, journals.apply(PatchedState.logIdOf(persistenceId))::replay);
    }

    /**
     * Converts a value from the durable state store to JSON.
     *
     * @throws IllegalStateException if the value is not an entity's state
     */
    public JsonValue inspectState(Object stored) {
        if (stored instanceof StoredState state) {
            return toJsonUpcastIfPossible(
                    state.state(), encoded -> protocol.encodeState(wholeValueOf(protocol.decodeState(encoded))));
        }
        throw new IllegalStateException("expected an entity's state in the store, but found a "
                + stored.getClass().getName());
    }

    /** Decodes a value from the durable state store. This runs upcasts, which may throw anything. */
    public Object decodeState(String entityId, Object stored) {
        return typeContext.createStorage().readState(entityId, ((StoredState) stored).state());
    }

    private Object wholeValueOf(Decoded stored) {
        return typeContext.rollout().unreadValues().requireWhole(protocol, Waiver.ANY, stored);
    }

    /** Returns the status of an unfinished workflow for which {@link #decodeState} has failed. */
    Optional<WorkflowStatus> findUnreadableStatus(Object stored, Throwable failure) {
        UnreadableData data = UnreadableData.ofState(stored, failure);
        return Optional.ofNullable(data.state())
                .flatMap(state -> UnreadableWorkflows.findStatus(protocol, state, data.reason()));
    }

    /**
     * Rebuilds the state that an event-sourced entity would recover.
     *
     * @param snapshotLoader loads the latest snapshot for a persistence id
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
            JsonNode json = state == null
                    ? null
                    : toJson(protocol.encodeStateUnchecked(state)).json();
            return new RebuiltState(json, result.sequenceNr(), result.fault(), result.isEmpty());
        } catch (UnserializableMessage tooLarge) {
            return new RebuiltState(null, result.sequenceNr(), tooLarge.getMessage(), false);
        }
    }

    private static JsonValue toJsonUpcastIfPossible(EncodedValue stored, UnaryOperator<EncodedValue> upcast) {
        try {
            return toJson(upcast.apply(stored));
        } catch (Exception unreadable) { // Upcasts are user code and may throw anything.
            return toJson(stored);
        }
    }

    private static JsonValue toJson(EncodedValue encoded) {
        return new JsonValue(
                encoded.name(),
                InitialNotes.readTree(encoded.cbor().bytes()),
                encoded.cbor().size());
    }
}
