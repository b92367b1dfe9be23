package dev.muster.sharding.testkit;

import dev.muster.sharding.EntityKit;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.TypeProtocol;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What the entity in an {@link EntityKit} has stored, in the real encoding. */
final class KitStore {
    private final TypeProtocol protocol;
    private final List<Encoded> journal = new ArrayList<>();
    private @Nullable Encoded saved;

    KitStore(TypeProtocol protocol) {
        this.protocol = protocol;
    }

    /** All events, as they are read today. */
    List<Object> events() {
        return journal.stream().map(protocol::event).toList();
    }

    /** Encodes events. The result appends them, and returns them as they will be read. */
    Supplier<List<Object>> prepareEvents(List<Object> events) {
        List<Encoded> encoded = events.stream().map(protocol::event).toList();
        List<Object> read = encoded.stream().map(protocol::event).toList();
        return () -> {
            journal.addAll(encoded);
            return read;
        };
    }

    /** Encodes a state. The result stores it. */
    Runnable prepareState(Object state) {
        Encoded encoded = protocol.state(state);
        protocol.state(encoded);
        return () -> saved = encoded;
    }

    void clear() {
        journal.clear();
        saved = null;
    }

    /** Has events as an earlier release has stored them, and nothing else. */
    void beginWithEvents(List<Object> events) {
        List<Encoded> stored = events.stream().map(protocol::storedEvent).toList();
        stored.forEach(protocol::event);
        clear();
        journal.addAll(stored);
    }

    /** Has a state as an earlier release has stored it, and nothing else. */
    void beginWithState(Object state) {
        Encoded stored = protocol.storedState(state);
        protocol.state(stored);
        clear();
        saved = stored;
    }

    void restore(EntityBehavior behavior) {
        if (saved != null) {
            behavior.restore(protocol.state(saved));
        }
        events().forEach(behavior::recover);
    }
}
