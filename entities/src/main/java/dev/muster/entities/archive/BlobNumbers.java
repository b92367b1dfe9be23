package dev.muster.entities.archive;

import dev.muster.membership.wire.Pure;
import java.util.random.RandomGenerator;

/**
 * Numbers the blobs of one archive in ascending order. A number is a time in milliseconds that no key in the blob is newer
 * than, followed by random bits. Not thread safe.
 */
@Pure
final class BlobNumbers {

    private static final int RANDOM_BITS = 20;

    private long lastMillis;

    /** Makes the times of all further numbers later than this one. */
    void advanceTo(long millis) {
        lastMillis = Math.max(lastMillis, millis);
    }

    long next(long nowMillis, RandomGenerator random) {
        lastMillis = Math.max(lastMillis + 1, nowMillis);
        return firstAt(lastMillis) | random.nextInt(1 << RANDOM_BITS);
    }

    static long firstAt(long millis) {
        return millis << RANDOM_BITS;
    }

    static long millisOf(long number) {
        return number >>> RANDOM_BITS;
    }
}
