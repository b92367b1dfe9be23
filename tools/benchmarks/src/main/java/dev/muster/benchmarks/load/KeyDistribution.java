package dev.muster.benchmarks.load;

import java.util.List;
import java.util.SplittableRandom;

/** The distribution of a sender's messages over the entities. */
public enum KeyDistribution {
    /** All entities are equally likely. */
    UNIFORM,
    /**
     * A few entities get most messages: a Zipf distribution with exponent 0.99, as in the Yahoo! Cloud Serving
     * Benchmark.
     */
    ZIPF;

    /** The values of the {@code --keys} option. */
    public static final List<String> NAMES = List.of("uniform", "zipf");

    private static final double EXPONENT = 0.99;

    public static KeyDistribution fromName(String name) {
        return name.equals("zipf") ? ZIPF : UNIFORM;
    }

    /**
     * Samples {@code count} entity indexes in advance, so that sampling is not timed. Each sender has its own fixed
     * seed.
     */
    public int[] sampleEntityIndexes(int entityCount, int sender, int count) {
        SplittableRandom random = new SplittableRandom(0x6d757374L + sender);
        int[] indexes = new int[count];
        ZipfSampler zipf = this == ZIPF ? new ZipfSampler(entityCount, EXPONENT) : null;
        for (int index = 0; index < count; index++) {
            indexes[index] = zipf == null ? random.nextInt(entityCount) : zipf.nextRank(random);
        }
        return indexes;
    }
}
