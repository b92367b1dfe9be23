package dev.muster.persistence.cassandra;

import dev.muster.persistence.cassandra.PartitionStore.StoredRow;

/**
 * A partition of a persistence id, usually the last one, as its owner or a reader knows it.
 *
 * @param highestSequenceNr the end of the last write that is known to be final. It exceeds the number in the head after
 *     provisional writes
 */
record Tail(long partitionNr, Head head, long highestSequenceNr) {
    /** The last partition of an id that has never been written: partition 0, with no events. */
    static final Tail NEW = new Tail(0, Head.NONE, 0);

    static Tail of(long partitionNr, Head head) {
        return new Tail(partitionNr, head, head.highestSequenceNr());
    }

    /** Returns whether a row of this partition is known to belong to the history, which no seal can change. */
    boolean isFinal(StoredRow row) {
        return !row.isProvisional()
                || (row.sequenceNr() <= highestSequenceNr && !head.isVoid(row.sequenceNr(), row.epoch()));
    }

    /** Returns the head with the true highest sequence number. */
    Head upToDateHead() {
        return head.withHighestSequenceNr(highestSequenceNr);
    }

    Tail withHighestSequenceNr(long sequenceNr) {
        return new Tail(partitionNr, head, sequenceNr);
    }
}
