package dev.muster.entities.delivery;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Refers to the archive of an entity's older keys. The index has their marks, and the segments their replies. Each is
 * encrypted with its own secret, which only the entity's data has. So an erasure can make the replies unreadable and keep the
 * marks.
 *
 * @param number the number of the newest index block
 * @param latestFirstTriedMillis the latest first attempt of any archived key
 * @param latestUsedAtMillis the time of the latest reply to any archived key; 0 in the {@linkplain #hasFirstFormat first format}
 * @param segments null if all archived replies have expired or been erased
 */
public record ArchiveHead(
        UUID indexSecret,
        long number,
        long latestFirstTriedMillis,
        long latestUsedAtMillis,
        @Nullable SegmentRange segments) {

    /** The numbers between which the segments have not been deleted, and the secret that decrypts them. */
    public record SegmentRange(UUID secret, long first, long last) {

        @Override
        public String toString() {
            return first + ".." + last;
        }
    }

    /** Returns the head of an archive that bd94942b2 has written. Its index lies among the segments, and shares their secret. */
    public static ArchiveHead inFirstFormat(UUID secret, long number, long latestFirstTriedMillis) {
        return new ArchiveHead(secret, number, latestFirstTriedMillis, 0, new SegmentRange(secret, 0, number));
    }

    public boolean hasFirstFormat() {
        return segments != null && segments.secret().equals(indexSecret);
    }

    public ArchiveHead withSegments(@Nullable SegmentRange remaining) {
        return new ArchiveHead(indexSecret, number, latestFirstTriedMillis, latestUsedAtMillis, remaining);
    }

    @Override
    public String toString() {
        return "ArchiveHead[" + number + "]";
    }
}
