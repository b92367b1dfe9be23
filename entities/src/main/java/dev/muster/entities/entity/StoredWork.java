package dev.muster.entities.entity;

/** The occasions on which the work in an entity's delivery state has to be continued. */
public enum StoredWork {
    /** The delivery state has been loaded. The entity may not be active, so nothing must be sent yet. */
    RECOVERED,
    COMMITTED,
    /** The wake-up schedule has woken the entity. */
    DUE
}
