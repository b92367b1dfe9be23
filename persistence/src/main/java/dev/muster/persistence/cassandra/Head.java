package dev.muster.persistence.cassandra;

import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The static columns of an event partition. All but the last three components are only ever replaced together, by
 * compare-and-set. Those three come from plain writes, and {@link #matches} ignores them.
 *
 * @param epoch the fence epoch; writers with a lower epoch are rejected. 0 if the id has never been recovered
 * @param highestSequenceNr the highest sequence number in this or an earlier partition when the head was written
 * @param openedAt the highest sequence number when the partition was opened, or the end of a generation that was erased
 *     within it; the partition holds only later events
 * @param deletedTo events up to this number count as deleted, even if their rows still exist
 * @param writer the process that may add provisional rows in this epoch, or null if none may
 * @param seals maps a sequence number to an epoch: the rows above that number from epochs up to that one are void
 * @param releasedAt the last sequence number of the epoch if it is released, and otherwise 0
 * @param laterMarkedEpoch a higher epoch than this one that is marked as closed or released, or 0
 */
record Head(
        long epoch,
        long highestSequenceNr,
        long openedAt,
        long deletedTo,
        @Nullable UUID writer,
        Map<Long, Long> seals,
        EpochState state,
        long releasedAt,
        long laterMarkedEpoch) {
    /** The head of a partition that has never been written, whose static columns are null. */
    static final Head NONE = new Head(0, 0, 0, 0);

    /** Shows whether the writer of an epoch may still acknowledge provisional writes. */
    enum EpochState {
        OPEN,
        /** A takeover has begun. Its seal will decide whether the last write counts. */
        CLOSED,
        /** The writer has stopped, and had acknowledged all its writes. */
        RELEASED
    }

    Head(long epoch, long highestSequenceNr, long openedAt, long deletedTo) {
        this(epoch, highestSequenceNr, openedAt, deletedTo, null, Map.of(), EpochState.OPEN, 0);
    }

    Head(
            long epoch,
            long highestSequenceNr,
            long openedAt,
            long deletedTo,
            @Nullable UUID writer,
            Map<Long, Long> seals,
            EpochState state,
            long releasedAt) {
        this(epoch, highestSequenceNr, openedAt, deletedTo, writer, seals, state, releasedAt, 0);
    }

    /** Returns whether a compare-and-set that expects one of the two heads accepts the other. */
    boolean matches(Head other) {
        return withState(EpochState.OPEN, 0).equals(other.withState(EpochState.OPEN, 0));
    }

    /** Returns whether a seal has excluded a row from the history. */
    boolean isVoid(long sequenceNr, long rowEpoch) {
        for (Map.Entry<Long, Long> seal : seals.entrySet()) {
            if (sequenceNr > seal.getKey() && rowEpoch <= seal.getValue()) {
                return true;
            }
        }
        return false;
    }

    /** Returns the head of the next epoch, which continues after a sequence number and has no writer yet. */
    Head nextEpochAfter(long lastSequenceNr) {
        Map<Long, Long> nextSeals = seals;
        if (writer != null && state != EpochState.RELEASED) {
            nextSeals = new TreeMap<>(seals);
            nextSeals.put(lastSequenceNr, epoch);
        }
        return new Head(epoch + 1, lastSequenceNr, openedAt, deletedTo, null, nextSeals, EpochState.OPEN, 0);
    }

    Head nextPartitionHead() {
        return new Head(epoch, highestSequenceNr, highestSequenceNr, deletedTo, writer, Map.of(), EpochState.OPEN, 0);
    }

    Head withHighestSequenceNr(long sequenceNr) {
        return new Head(epoch, sequenceNr, openedAt, deletedTo, writer, seals, state, releasedAt);
    }

    Head withOpenedAt(long sequenceNr) {
        return new Head(epoch, highestSequenceNr, sequenceNr, deletedTo, writer, seals, state, releasedAt);
    }

    Head withDeletedTo(long sequenceNr) {
        long watermark = Math.max(deletedTo, sequenceNr);
        return new Head(epoch, highestSequenceNr, openedAt, watermark, writer, seals, state, releasedAt);
    }

    Head withWriter(@Nullable UUID process) {
        return new Head(epoch, highestSequenceNr, openedAt, deletedTo, process, seals, state, releasedAt);
    }

    Head withState(EpochState newState, long newReleasedAt) {
        return new Head(epoch, highestSequenceNr, openedAt, deletedTo, writer, seals, newState, newReleasedAt);
    }

    Head withLaterMark(long markedEpoch) {
        return new Head(
                epoch, highestSequenceNr, openedAt, deletedTo, writer, seals, EpochState.CLOSED, 0, markedEpoch);
    }

    /** Returns whether this head, which {@link Epochs#close} has derived from another, passes over lost epochs. */
    boolean skipsEpochAfter(Head previous) {
        return !previous.equals(NONE) && epoch > previous.epoch + 1;
    }
}
