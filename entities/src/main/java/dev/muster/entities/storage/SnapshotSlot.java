package dev.muster.entities.storage;

/**
 * One of the two IDs under which an entity's snapshots are stored. There are two, because two releases with different
 * state schemas may run at the same time, and more are never needed. The ID does not contain the schema, because a
 * release that does not know the schema could then never find and delete the snapshot.
 */
enum SnapshotSlot {
    /** The entity's own persistence ID, which every release reads. */
    FIRST,
    /** An ID that no entity can have, because type names cannot contain {@code #}. */
    SECOND;

    /** Returns the ID of this slot in the snapshot store. */
    String snapshotIdOf(String typeName, String entityId) {
        return TypeStorage.persistenceIdOf(this == FIRST ? typeName : typeName + "#2", entityId);
    }

    SnapshotSlot other() {
        return this == FIRST ? SECOND : FIRST;
    }
}
