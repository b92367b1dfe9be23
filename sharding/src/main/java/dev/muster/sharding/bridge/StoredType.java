package dev.muster.sharding.bridge;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.WireCodec;
import dev.muster.sharding.entity.Hosting;
import dev.muster.sharding.storage.StateRebuild;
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
public final class StoredType {
    private final Hosting hosting;
    private final TypeProtocol protocol;

    /**
     * An event or a state.
     *
     * @param name that of its type on the wire
     * @param bytes how large it is when it is stored
     */
    public record Value(String name, JsonNode json, int bytes) {}

    /**
     * A state that was made of a snapshot and events.
     *
     * @param state null if it cannot be told
     * @param sequenceNr up to which it has the events
     * @param fault why it cannot be told, or what it lacks; null if all is well
     * @param isEmpty whether the entity has never stored anything, or was erased since
     */
    public record Rebuilt(
            @Nullable JsonNode state,
            long sequenceNr,
            @Nullable String fault,
            boolean isEmpty) {}

    /** The events of one entity. */
    public interface Events {
        /** Feeds those from a sequence number on to a consumer, and then gives the highest number that the entity had used when this began. */
        long replay(long fromSequenceNr, Consumer<PersistentRepr> into);
    }

    StoredType(Hosting hosting) {
        this.hosting = hosting;
        this.protocol = hosting.protocol();
    }

    /** Under which name one of its entities is stored. */
    public String persistenceIdOf(String id) {
        return TypeStorage.persistenceIdOf(protocol.name(), id);
    }

    /** Whether its entities store events or states. */
    public boolean isStored() {
        return protocol.isStored();
    }

    /** Whether they store events. */
    public boolean isEventSourced() {
        return protocol.isEventSourced();
    }

    /** The event in what a journal has stored; empty for what an entity remembers beside its events. */
    public Optional<Value> event(Object stored) {
        return stored instanceof StoredEvent event
                ? Optional.of(shown(event.event(), encoded -> protocol.event(protocol.event(encoded))))
                : Optional.empty();
    }

    /**
     * The state in what a state store has stored.
     *
     * @throws IllegalStateException if it is none of an entity
     */
    public Value state(Object stored) {
        if (stored instanceof StoredState state) {
            return shown(state.state(), encoded -> protocol.state(protocol.state(encoded)));
        }
        throw new IllegalStateException("the store has a " + stored.getClass().getName() + " in place of the state");
    }

    /**
     * The state that an event-sourced entity would recover.
     *
     * @param snapshots gives the newest that is stored under an id
     */
    public Rebuilt rebuild(String id, Function<String, Optional<SelectedSnapshot>> snapshots, Events events) {
        StateRebuild.Result result =
                StateRebuild.of(hosting.storage(), id, () -> hosting.open(id), snapshots, events::replay);
        Object state = result.state();
        try {
            JsonNode json = state == null ? null : value(protocol.state(state)).json();
            return new Rebuilt(json, result.sequenceNr(), result.fault(), result.isEmpty());
        } catch (UnserializableMessage tooLarge) {
            return new Rebuilt(null, result.sequenceNr(), tooLarge.getMessage(), false);
        }
    }

    private static Value shown(Encoded stored, UnaryOperator<Encoded> present) {
        try {
            return value(present.apply(stored));
        } catch (Exception unreadable) { // upcasts may throw anything
            return value(stored);
        }
    }

    private static Value value(Encoded encoded) {
        return new Value(
                encoded.name(),
                WireCodec.tree(encoded.cbor().bytes()),
                encoded.cbor().size());
    }
}
