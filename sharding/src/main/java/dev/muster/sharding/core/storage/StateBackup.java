package dev.muster.sharding.core.storage;

import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.foundation.codec.EncodedValue;
import dev.muster.sharding.foundation.codec.StateStructure;
import dev.muster.sharding.foundation.codec.TypeProtocol;
import org.jspecify.annotations.Nullable;

/**
 * The encoding of an entity's committed state, with which to undo changes in place.
 *
 * @param structure what a decoded copy must have besides the values; null if that has been checked
 */
record StateBackup(
        TypeProtocol protocol,
        EncodedValue committed,
        @Nullable StateStructure structure) {
    /** Returns null if the state cannot be encoded. */
    static @Nullable StateBackup of(TypeProtocol protocol, Object state, @Nullable StateStructure structure) {
        EncodedValue encoded = tryEncode(protocol, state);
        return encoded == null ? null : new StateBackup(protocol, encoded, structure);
    }

    /** Returns a copy only if the state has changed, so that an entity that copies its state keeps the same objects. */
    Object restore(Object state) {
        EncodedValue current = tryEncode(protocol, state);
        if (committed.equals(current)) {
            return state;
        }
        Object copy = protocol.decodeState(committed).valueEvenIfPartial();
        if (structure != null && structure.findLoss(() -> copy).isPresent()) {
            throw new UnserializableMessage("the state of " + protocol.name()
                    + " was changed in place without a write, and only a replay of its events can restore it");
        }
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
