package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;

/**
 * Reports to a consumer that an entity was erased with {@code forget()}. The consumer should delete everything that it
 * has derived from the entity's events. Any later event with this id belongs to a new entity. Immutable.
 *
 * @param persistenceId the entity's type and id, separated by {@code |}
 * @param sequenceNr a number above those of all erased events, and below those of all later events with this id
 * @param history as in an {@linkplain EntityEvent#history event}
 */
public record EntityErasure(String persistenceId, long sequenceNr, long history) {
    /** Creates an erasure in a store that was never restored. */
    public EntityErasure(String persistenceId, long sequenceNr) {
        this(persistenceId, sequenceNr, 0);
    }

    /** Returns the entity's id without the type prefix. */
    public String entityId() {
        return persistenceId.substring(persistenceId.indexOf('|') + 1);
    }

    /**
     * Returns a key for deduplication, such as {@code Order|17#1048576}. It is the same on every redelivery, and
     * differs from the {@linkplain dev.muster.persistence.EntityEvent#key key} of every event.
     */
    public String key() {
        return EntityEvent.keyOf(persistenceId, sequenceNr, history);
    }
}
