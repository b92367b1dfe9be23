package dev.muster.entities.archive;

import dev.muster.membership.wire.Pure;
import java.util.random.RandomGenerator;

/** The number of a blob is a time in milliseconds that no reply in it is newer than, followed by random bits. */
@Pure
final class BlobNumbers {
    private static final int RANDOM_BITS = 20;

    private BlobNumbers() {}

    static long of(long millis, RandomGenerator random) {
        return (millis << RANDOM_BITS) | random.nextInt(1 << RANDOM_BITS);
    }

    static long millisOf(long number) {
        return number >>> RANDOM_BITS;
    }
}
