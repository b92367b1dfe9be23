package dev.muster.persistence.sqlite;

/**
 * A row of the event table without a payload is a deletion marker (tombstone): it and all earlier rows of its entity
 * are deleted.
 *
 * <p>An event log reader that reaches a tombstone reports a gap, meaning that it has missed an event. The tombstone
 * therefore has to take the place of the last deleted <em>event</em>. If the last deleted row is a stored reply,
 * message or reminder instead, the deletion leaves up to two tombstones: one at the last deleted event, if there is
 * any, and a silent one at the last deleted row, at which replay stops and which event log readers skip.
 */
public final class Tombstones {
    /**
     * The {@code adapter_manifest} of a deletion marker that event log readers skip, because the row it replaces was
     * not an event.
     */
    public static final String SILENT = "muster:no-event";

    private Tombstones() {}
}
