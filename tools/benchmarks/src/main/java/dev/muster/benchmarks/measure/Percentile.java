package dev.muster.benchmarks.measure;

import java.util.Arrays;

/** Computes exact percentiles with the nearest-rank method. */
public final class Percentile {
    private Percentile() {}

    /**
     * Returns the smallest value that at least the given fraction of the values does not exceed, or 0 if there are no
     * values.
     *
     * @param quantile greater than 0 and at most 1
     */
    public static double of(double[] values, double quantile) {
        double[] sorted = values.clone();
        Arrays.sort(sorted);
        return sorted.length == 0 ? 0 : sorted[(int) Math.ceil(quantile * sorted.length) - 1];
    }
}
