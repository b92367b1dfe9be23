package dev.muster.persistence.cassandra.index;

import dev.muster.persistence.EventOffset;
import java.util.Comparator;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * An entry of the {@link EventIndex}: the sequence numbers of one atomic write, and the second under which it is
 * indexed.
 *
 * <p>The cell timestamp of the row encodes the kind of entry, so that the table needs no additional column:
 *
 * <ul>
 *   <li>An <b>announcement</b> precedes a write. Its timestamp is one day after its second, in microseconds,
 *       plus the last six digits of the writer's epoch. A stale owner therefore cannot overwrite the entry of its
 *       successor.
 *   <li>A <b>reindexed</b> entry is added by recovery. Its timestamp is an hour after its second, plus one microsecond
 *       for each second since the original write. Earlier releases use the time of that write in milliseconds, which a
 *       guardrail on old timestamps refuses.
 *   <li>Any other entry has a timestamp near its second, in microseconds. Earlier releases wrote those.
 * </ul>
 *
 * <p>The announcement of an <b>erasure</b> has the generation's end as its first sequence number, which sorts it
 * between the two generations. Its last one is the highest number before the erasure, and is therefore lower.
 */
public record IndexEntry(
        long second, String persistenceId, long firstSequenceNr, long lastSequenceNr, long cellTimestamp) {
    /** The order of entries within a second. */
    public static final Comparator<IndexEntry> ORDER =
            Comparator.comparing(IndexEntry::persistenceId).thenComparing(IndexEntry::firstSequenceNr);

    private static final long MICROS_PER_SECOND = 1_000_000;
    private static final long ANNOUNCEMENT_OFFSET_SECONDS = 86_400;
    private static final long REINDEXED_OFFSET_SECONDS = 3_600;

    /** The year 2001 in microseconds, which separates timestamps in milliseconds from those in microseconds. */
    private static final long MIN_MICROS = 1_000_000_000_000_000L;

    public static IndexEntry ofAnnouncedWrite(
            long second, String persistenceId, long firstSequenceNr, long lastSequenceNr, long epoch) {
        return new IndexEntry(
                second, persistenceId, firstSequenceNr, lastSequenceNr, announcementTimestamp(second, epoch));
    }

    public static IndexEntry ofAnnouncedErasure(
            long second, String persistenceId, long highestSequenceNr, long endSequenceNr, long epoch) {
        return new IndexEntry(
                second, persistenceId, endSequenceNr, highestSequenceNr, announcementTimestamp(second, epoch));
    }

    public static IndexEntry ofReindexedWrite(
            long second, String persistenceId, long firstSequenceNr, long lastSequenceNr, long storedMillis) {
        return new IndexEntry(
                second,
                persistenceId,
                firstSequenceNr,
                lastSequenceNr,
                reindexedBase(second) + Math.max(0, second - storedMillis / 1000));
    }

    private static long announcementTimestamp(long second, long epoch) {
        return (second + ANNOUNCEMENT_OFFSET_SECONDS) * MICROS_PER_SECOND + epoch % MICROS_PER_SECOND;
    }

    private static long reindexedBase(long second) {
        return (second + REINDEXED_OFFSET_SECONDS) * MICROS_PER_SECOND;
    }

    public boolean isErasure() {
        return firstSequenceNr > lastSequenceNr;
    }

    public boolean isAnnouncement() {
        return cellTimestamp / MICROS_PER_SECOND == second + ANNOUNCEMENT_OFFSET_SECONDS;
    }

    public boolean isAnnouncedUnderEpoch(long epoch) {
        return cellTimestamp == announcementTimestamp(second, epoch);
    }

    /**
     * Returns the second of the original write if this entry was added later, by the entity's recovery. Otherwise
     * returns empty.
     */
    public OptionalLong originalSecond() {
        if (cellTimestamp < MIN_MICROS) {
            return OptionalLong.of(cellTimestamp / 1000);
        }
        long ageSeconds = cellTimestamp - reindexedBase(second);
        return ageSeconds >= 0 && ageSeconds <= second ? OptionalLong.of(second - ageSeconds) : OptionalLong.empty();
    }

    IndexEntry withSecond(long newSecond) {
        long shift =
                (newSecond - second) * (MICROS_PER_SECOND + (originalSecond().isPresent() ? 1 : 0));
        return new IndexEntry(newSecond, persistenceId, firstSequenceNr, lastSequenceNr, cellTimestamp + shift);
    }

    /** Returns the entry for the rest of a write, after its first events have been read. */
    public IndexEntry startingAt(long sequenceNr) {
        return new IndexEntry(second, persistenceId, sequenceNr, lastSequenceNr, cellTimestamp);
    }

    public boolean isEarlierInSameSecond(CassandraOffset offset) {
        return second == offset.second() && persistenceId.compareTo(offset.persistenceId()) < 0;
    }

    public EventOffset toEventOffset(UUID storeId, long sequenceNr) {
        return new CassandraOffset(storeId, second, persistenceId, sequenceNr).toEventOffset();
    }

    public String entityType() {
        return EventIndex.entityTypeOf(persistenceId);
    }
}
