package dev.muster.sharding.testkit;

import dev.muster.sharding.EntityKit;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.codec.TypeProtocol;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The in-memory store of an {@link EntityKit}. It holds the entity's events and state in their real encoding. */
final class KitStore {
    private final TypeProtocol protocol;
    private final List<EncodedValue> journal = new ArrayList<>();
    private @Nullable EncodedValue savedState;

    KitStore(TypeProtocol protocol) {
        this.protocol = protocol;
    }

    /** Decodes and returns all events, with upcasts applied. */
    List<Object> events() {
        return journal.stream().map(protocol::decodeEvent).toList();
    }

    /**
     * Encodes events and checks that they can be decoded. Returns an action that appends them to the journal and
     * returns their decoded form.
     */
    Supplier<List<Object>> prepareEvents(List<Object> events) {
        List<EncodedValue> encoded = events.stream().map(protocol::encodeEvent).toList();
        List<Object> decoded = encoded.stream().map(protocol::decodeEvent).toList();
        return () -> {
            journal.addAll(encoded);
            return decoded;
        };
    }

    /** Encodes a state and checks that it can be decoded. Returns an action that stores it. */
    Runnable prepareState(Object state) {
        EncodedValue encoded = protocol.encodeState(state);
        protocol.decodeState(encoded);
        return () -> savedState = encoded;
    }

    void clear() {
        journal.clear();
        savedState = null;
    }

    /**
     * Replaces all stored data with events in the encoding of an earlier release. If one cannot be decoded, this throws
     * and changes nothing.
     */
    void replaceWithEvents(List<Object> events) {
        List<EncodedValue> stored =
                events.stream().map(protocol::encodeEventAsDeclaredVersion).toList();
        stored.forEach(protocol::decodeEvent);
        clear();
        journal.addAll(stored);
    }

    /**
     * Replaces all stored data with a state in the encoding of an earlier release. If it cannot be decoded, this throws
     * and changes nothing.
     */
    void replaceWithState(Object state) {
        EncodedValue stored = protocol.encodeStateAsDeclaredVersion(state);
        protocol.decodeState(stored);
        clear();
        savedState = stored;
    }

    void replayInto(EntityBehavior behavior) {
        if (savedState != null) {
            behavior.restoreState(protocol.decodeState(savedState));
        }
        events().forEach(behavior::replayEvent);
    }
}
