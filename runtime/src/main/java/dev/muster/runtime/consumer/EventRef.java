package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;

/**
 * Identifies one stored event without exposing its content. Immutable.
 *
 * @param entityType the name under which the entity's type is stored, such as {@code Order}
 * @param entityId the entity's id, without the type
 * @param sequenceNr the event's position in the entity's journal
 * @param name the name under which the event is stored, such as {@code Added}. It is {@code (gap)} for the placeholder
 *     of deleted events, {@code (erasure)} for an {@link EntityErasure}, and {@code (damaged)} if the stored bytes
 *     cannot be deserialized
 */
public record EventRef(String entityType, String entityId, long sequenceNr, String name) {
    /**
     * Returns the event's key, which is {@link EntityEvent#key} without the history that a restore adds.
     *
     * @return a key such as {@code Order|17#3}
     */
    public String key() {
        return keyOf(entityType, entityId, sequenceNr);
    }

    static String keyOf(String entityType, String entityId, long sequenceNr) {
        return EntityEvent.keyOf(entityType + "|" + entityId, sequenceNr, 0);
    }

    static String keyOf(EntityEvent<?> event) {
        return EntityEvent.keyOf(event.persistenceId(), event.sequenceNr(), 0);
    }
}
