package dev.muster.sharding;

/**
 * Controls when event-sourced entities store a snapshot of their state, and how many events they retain. Both numbers
 * count only the entity's own events, not its stored replies, outbox messages or reminders.
 *
 * @param every the number of events between snapshots, which limits how many events a recovery has to replay. From 1 to
 *     1,000,000; the default is 100
 * @param keptEvents how many of the events covered by a snapshot are retained at least; about a tenth more may remain.
 *     Older events are deleted, and a consumer that has not read them yet sees a gap. From 0 to {@link Long#MAX_VALUE},
 *     which is the default and retains all events
 */
public record SnapshotSettings(int every, long keptEvents) {
    /**
     * Validates the settings.
     *
     * @throws IllegalArgumentException if a value is out of range
     */
    public SnapshotSettings {
        EntitySettings.requireBetween("snapshots.every", every, 1, 1_000_000);
        if (keptEvents < 0) {
            throw new IllegalArgumentException("snapshots.keptEvents must not be negative, was " + keptEvents);
        }
    }

    /** Returns the default settings: a snapshot every 100 events, with all events retained. */
    public static SnapshotSettings defaults() {
        return new SnapshotSettings(100, Long.MAX_VALUE);
    }
}
