package dev.muster.persistence.postgresql.connection;

import java.security.SecureRandom;
import java.util.SplittableRandom;

/** Draws the random numbers that identify fence owners, writes and writers. */
public final class RandomIds {
    /** Seeded securely, because nodes that start at the same instant must not draw the same numbers. */
    private static final SplittableRandom RANDOM = new SplittableRandom(new SecureRandom().nextLong());

    private RandomIds() {}

    /** Returns a positive number. */
    public static synchronized long next() {
        return RANDOM.nextLong(1, Long.MAX_VALUE);
    }
}
