package dev.muster.runtime.generator.graphs;

import java.util.List;
import java.util.SplittableRandom;

/** Random numbers for one subject. They depend only on the seed and the subject, so faults do not change them. */
final class Dice {
    private final SplittableRandom random;

    Dice(long seed, String subject) {
        random = new SplittableRandom(new SplittableRandom(seed).nextLong() + subject.hashCode());
    }

    boolean chance(double probability) {
        return random.nextDouble() < probability;
    }

    /** Returns a number from {@code min} to {@code max}, inclusive. */
    int between(int min, int max) {
        return random.nextInt(min, max + 1);
    }

    <T> T pick(List<T> options) {
        return options.get(random.nextInt(options.size()));
    }
}
