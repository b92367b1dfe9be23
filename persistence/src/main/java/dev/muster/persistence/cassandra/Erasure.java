package dev.muster.persistence.cassandra;

import dev.muster.persistence.reading.JournalGenerations;

/**
 * Constants for erasing entities from the event and snapshot tables. A <em>generation</em> is the history of an entity
 * id between two erasures.
 */
final class Erasure {
    /**
     * The Cassandra write time for deleting rows whose sequence numbers are never used again: the end of the year 9999,
     * in microseconds. It is later than the write time of any row, so the deletion wins whichever clock wrote the row.
     */
    static final long TIMESTAMP_MICROS = 253_402_300_799_000_000L;

    static final long GENERATION_SPAN = JournalGenerations.SPAN;

    private Erasure() {}

    /**
     * Returns whether a deletion up to this sequence number erases the entity's whole history, which is marked by a
     * positive multiple of {@link #GENERATION_SPAN}.
     */
    static boolean isErasureBoundary(long sequenceNr) {
        return sequenceNr > 0 && sequenceNr % GENERATION_SPAN == 0;
    }
}
