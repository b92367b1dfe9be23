package dev.muster.simulation.membership;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Collects durations and computes their percentiles. */
final class Percentiles {
    private final List<Long> samplesNanos = new ArrayList<>();

    void add(long sampleNanos) {
        samplesNanos.add(sampleNanos);
    }

    void addAll(Percentiles other) {
        samplesNanos.addAll(other.samplesNanos);
    }

    int count() {
        return samplesNanos.size();
    }

    /** Returns the nearest-rank percentile in seconds, or NaN if there are no samples. */
    double percentileSeconds(double percent) {
        if (samplesNanos.isEmpty()) {
            return Double.NaN;
        }
        List<Long> sorted = samplesNanos.stream().sorted().toList();
        int rank = (int) Math.ceil(percent / 100 * sorted.size());
        return sorted.get(Math.max(0, rank - 1)) / 1e9;
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "%.2f / %.2f / %.2f s (%d)",
                percentileSeconds(50),
                percentileSeconds(99),
                percentileSeconds(99.9),
                count());
    }
}
