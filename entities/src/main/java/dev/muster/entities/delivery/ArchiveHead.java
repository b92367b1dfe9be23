package dev.muster.entities.delivery;

import java.util.UUID;

/**
 * Refers to the archive of an entity's older replies.
 *
 * @param secret the 128 bits with which the archive is encrypted. Only the entity's own data has them, so its erasure makes
 *     the archive unreadable
 * @param number the number of the archive's newest index block
 * @param latestFirstTriedMillis the latest first attempt of any archived key
 */
public record ArchiveHead(UUID secret, long number, long latestFirstTriedMillis) {
    @Override
    public String toString() {
        return "ArchiveHead[" + number + "]";
    }
}
