package dev.muster.sharding.testkit;

import dev.muster.sharding.EntityKit;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.codec.TypeProtocol;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What the entity in an {@link EntityKit} has stored, in the real encoding. */
final class KitStore {
    private final TypeProtocol protocol;
    private final List<EncodedValue> journal = new ArrayList<>();
    private @Nullable EncodedValue savedState;

    KitStore(TypeProtocol protocol) {
        this.protocol = protocol;
    }

    /** All events, as they are read today. */
    List<Object> events() {
        return journal.stream().map(protocol::decodeEvent).toList();
    }

    /** Encodes events. The result appends them, and returns them as they will be read. */
    Supplier<List<Object>> prepareEvents(List<Object> events) {
        List<EncodedValue> encoded = events.stream().map(protocol::encodeEvent).toList();
        List<Object> decoded = encoded.stream().map(protocol::decodeEvent).toList();
        return () -> {
            journal.addAll(encoded);
            return decoded;
        };
    }

    /** Encodes a state. The result stores it. */
    Runnable prepareState(Object state) {
        EncodedValue encoded = protocol.encodeState(state);
        protocol.decodeState(encoded);
        return () -> savedState = encoded;
    }

    void clear() {
        journal.clear();
        savedState = null;
    }

    /** Has events as an earlier release has stored them, and nothing else. */
    void replaceWithEvents(List<Object> events) {
        List<EncodedValue> stored =
                events.stream().map(protocol::encodeEventAsDeclaredVersion).toList();
        stored.forEach(protocol::decodeEvent);
        clear();
        journal.addAll(stored);
    }

    /** Has a state as an earlier release has stored it, and nothing else. */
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
