package dev.muster.persistence.cassandra;

/**
 * One owner's attempt to erase a generation. It is stored before the conditional write that marks the generation as
 * erased, and {@link ErasureMarks} determines whether that write was applied.
 *
 * @param startSequenceNr the number after which the generation's entries begin
 * @param highestSequenceNr the highest number before the erasure, which determines the partition that is marked
 * @param endSequenceNr the number at which the generation ends
 * @param epoch the fence epoch of the owner
 */
record ErasureAttempt(
        String persistenceId, long startSequenceNr, long highestSequenceNr, long endSequenceNr, long epoch) {}
