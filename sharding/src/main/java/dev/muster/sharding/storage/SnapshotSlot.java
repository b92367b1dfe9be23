package dev.muster.sharding.storage;

/**
 * Where an entity's snapshots are. There are two places, as two releases may serve together that have its state in different forms. More would be of no
 * use, and an id with the form in it could not be found again by a release that does not know the form: such a snapshot would stay for good.
 */
enum SnapshotSlot {
    /** Under the entity's own id, where every release looks. */
    FIRST,
    /** Under an id that no entity can have, as the names of types have no {@code #}. */
    SECOND;

    /** The id under which the snapshot store has them. */
    String snapshotIdOf(String typeName, String entityId) {
        return TypeStorage.persistenceIdOf(this == FIRST ? typeName : typeName + "#2", entityId);
    }

    SnapshotSlot other() {
        return this == FIRST ? SECOND : FIRST;
    }
}
