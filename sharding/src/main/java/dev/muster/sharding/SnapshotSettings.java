package dev.muster.sharding;

/**
 * When event-sourced entities store their whole state, and which events stay then. Both numbers count only the entity's
 * own events, not its stored replies, messages or reminders.
 *
 * @param every after how many events the state is stored, so that recovery need not replay more than that. From 1 to 1 000 000.
 *     Default 100.
 * @param keptEvents how many of the events that a stored state contains stay at least, and about a tenth more; older ones are deleted,
 *     which who reads events and has not come so far sees as a gap. From 0 to {@link Long#MAX_VALUE}, which is the default and keeps all.
 */
public record SnapshotSettings(int every, long keptEvents) {
    public SnapshotSettings {
        EntitySettings.requireBetween("snapshots.every", every, 1, 1_000_000);
        if (keptEvents < 0) {
            throw new IllegalArgumentException("snapshots.keptEvents must not be negative, was " + keptEvents);
        }
    }

    /** The defaults. */
    public static SnapshotSettings defaults() {
        return new SnapshotSettings(100, Long.MAX_VALUE);
    }
}
