package dev.muster.benchmarks.measure;

import java.util.Arrays;

/** A percentile of values that were all kept. */
public final class Percentile {
    private Percentile() {}

    /**
     * The least of {@code values} that so large a share of them does not exceed; 0 if there are none.
     *
     * @param quantile from above 0 to 1
     */
    public static double of(double[] values, double quantile) {
        double[] sorted = values.clone();
        Arrays.sort(sorted);
        return sorted.length == 0 ? 0 : sorted[(int) Math.ceil(quantile * sorted.length) - 1];
    }
}
