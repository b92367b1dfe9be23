package dev.muster.membership.store;

/** Selects snapshots by their sequence number and their timestamp. All bounds are inclusive. */
public record SnapshotRange(long minSequenceNr, long maxSequenceNr, long minMillis, long maxMillis) {
    public static final SnapshotRange ALL = upTo(Long.MAX_VALUE);

    public static SnapshotRange upTo(long sequenceNr) {
        return new SnapshotRange(0, sequenceNr, 0, Long.MAX_VALUE);
    }

    public boolean contains(Snapshot snapshot) {
        return snapshot.sequenceNr() >= minSequenceNr
                && snapshot.sequenceNr() <= maxSequenceNr
                && snapshot.timestampMillis() >= minMillis
                && snapshot.timestampMillis() <= maxMillis;
    }
}
