package dev.muster.persistence.cassandra;

/**
 * Constants for erasing entities from the event and snapshot tables. A <em>generation</em> is the history of an entity
 * id between two erasures.
 */
final class Erasure {
    /**
     * The write time of tombstones over sequence numbers that are never used again: the end of the year 9999, in
     * microseconds. It is later than the write time of any row, whichever clock that came from.
     */
    static final long TIMESTAMP_MICROS = 253_402_300_799_000_000L;

    /**
     * An erased entity continues from the next multiple of this sequence number. Must equal
     * {@code EntityGenerations.GENERATION_SPACING} in the sharding module.
     */
    static final long GENERATION_SPAN = 1 << 20;

    private Erasure() {}

    /** Returns whether a deletion up to this sequence number is an erasure, which ends a generation. */
    static boolean endsGeneration(long sequenceNr) {
        return sequenceNr > 0 && sequenceNr % GENERATION_SPAN == 0;
    }
}
