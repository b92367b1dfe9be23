package dev.muster.sharding.observation;

import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;

/**
 * Which steps are timed: all of them, or beyond {@value #MOST_PER_SECOND} a second a random one in 2, 4, 8 and so on. A time costs as much as a whole
 * request to an entity in memory, so this bounds what watching takes. Thread safe.
 */
final class Sampling {
    static final int MOST_PER_SECOND = 20_000;

    private static final int LARGEST_WEIGHT = 1 << 12;

    private final LongAdder seen = new LongAdder();
    private volatile int weight = 1;

    /** For how many steps the next one stands; 0 if it is not timed. */
    int next() {
        int present = weight;
        if (present > 1 && (ThreadLocalRandom.current().nextInt() & (present - 1)) != 0) {
            return 0;
        }
        seen.add(present);
        return present;
    }

    /** So much time has passed since this was called last. */
    void adapt(long elapsedNanos) {
        double perSecond = seen.sumThenReset() * 1e9 / Math.max(1, elapsedNanos);
        int next = 1;
        while (perSecond / next > MOST_PER_SECOND && next < LARGEST_WEIGHT) {
            next *= 2;
        }
        weight = next;
    }
}
