package dev.muster.persistence.sqlite;

/**
 * A row of the event table without a payload is a tombstone: it and all earlier entries of its entity are deleted.
 *
 * <p>A reader of the event log sees a tombstone as a gap if its offset lies before it. A gap must mean that an event
 * was missed, so that tombstone has to take the place of the last deleted <em>event</em>. When the last deleted entry
 * is bookkeeping instead, the deletion leaves up to two: one at the last deleted event, if there is any, and a silent
 * one at the last deleted entry, which ends the entity's chain and which the event log skips.
 */
public final class Tombstones {
    /** The {@code adapter_manifest} of a silent tombstone. Earlier releases ignore it and report a gap. */
    public static final String SILENT = "muster:no-event";

    private Tombstones() {}
}
