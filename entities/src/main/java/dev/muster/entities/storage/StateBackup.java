package dev.muster.entities.storage;

import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.UnserializableMessage;
import org.jspecify.annotations.Nullable;

/**
 * The encoding of an entity's committed state, with which to undo changes in place.
 */
record StateBackup(TypeProtocol protocol, EncodedValue committed) {
    /** Returns a copy only if the state has changed, so that an entity that copies its state keeps the same objects. */
    Object restore(Object state) {
        EncodedValue current = tryEncode(protocol, state);
        if (committed.equals(current)) {
            return state;
        }
        Object copy = protocol.decodeState(committed).valueEvenIfPartial();

        // Another release encodes the same state differently.
        return current != null && current.equals(tryEncode(protocol, copy)) ? state : copy;
    }

    private static @Nullable EncodedValue tryEncode(TypeProtocol protocol, Object state) {
        try {
            return protocol.encodeStateUnchecked(state);
        } catch (UnserializableMessage unserializable) {
            return null;
        }
    }
}
