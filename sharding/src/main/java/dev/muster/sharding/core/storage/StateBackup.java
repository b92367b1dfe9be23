package dev.muster.sharding.core.storage;

import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.core.behavior.EntityBehavior;
import dev.muster.sharding.foundation.codec.EncodedValue;
import dev.muster.sharding.foundation.codec.TypeProtocol;

/** The encoding of an entity's committed state, with which to undo the changes in place of a discarded write. */
record StateBackup(TypeProtocol protocol, EncodedValue committed) {
    /** Replaces the state only if it has changed, so that an entity that copies its state keeps the same objects. */
    void restore(EntityBehavior behavior) {
        if (hasChanged(behavior.state())) {
            behavior.restoreState(protocol.decodeState(committed).valueEvenIfPartial());
        }
    }

    private boolean hasChanged(Object state) {
        try {
            return !protocol.encodeState(state).equals(committed);
        } catch (UnserializableMessage unserializable) {
            return true;
        }
    }
}
