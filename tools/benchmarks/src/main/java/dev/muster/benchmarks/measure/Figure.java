package dev.muster.benchmarks.measure;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * One metric of a case, measured for all subjects in the same run. The first subject is compared with each of the
 * others. The component names are field names in the JSON result files.
 *
 * @param cell the row label, which gives the parameters, such as the number of entities and senders
 * @param name the name of the metric, with its unit
 * @param rounds the measured values of each subject, in column order; each subject has at least one
 */
public record Figure(String cell, String name, Map<String, List<Double>> rounds) {
    /** Copies the rounds and rejects a subject that has no values. */
    public Figure {
        Map<String, List<Double>> copy = new LinkedHashMap<>();
        rounds.forEach((subject, values) -> copy.put(subject, List.copyOf(values)));
        rounds = Collections.unmodifiableMap(copy);
        if (rounds.isEmpty() || rounds.values().stream().anyMatch(List::isEmpty)) {
            throw new IllegalArgumentException("rounds of [" + name + "] must not be empty");
        }
    }

    /** Returns the subject that all others are compared with. */
    public String firstSubject() {
        return rounds.keySet().iterator().next();
    }

    public double median(String subject) {
        double[] sorted = sortedValues(subject);
        int middle = sorted.length / 2;
        return sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
    }

    public double min(String subject) {
        return sortedValues(subject)[0];
    }

    public double max(String subject) {
        double[] sorted = sortedValues(subject);
        return sorted[sorted.length - 1];
    }

    /**
     * Formats the first subject's median divided by that of {@code subject}, or returns {@code -} if the ratio is
     * undefined.
     */
    public String ratioTo(String subject) {
        double ratio = median(firstSubject()) / median(subject);
        if (!Double.isFinite(ratio) || Double.isInfinite(median(subject))) {
            return "-";
        }
        double magnitude = Math.abs(ratio);
        if (magnitude == 0) {
            return "0.00";
        }
        return String.format(Locale.ROOT, magnitude < 0.01 ? "%.5f" : formatPatternFor(magnitude), ratio);
    }

    /** Formats the subject's median and range for a table. The range is omitted if there was only one round. */
    public String describe(String subject) {
        String median = formatValue(median(subject));
        return values(subject).size() == 1
                ? median
                : median + " [" + formatValue(min(subject)) + ".." + formatValue(max(subject)) + "]";
    }

    /**
     * Formats a value with about three significant digits, and without decimals from 100 up. Infinity, which marks a
     * timeout, becomes {@code never}.
     */
    public static String formatValue(double value) {
        if (Double.isInfinite(value)) {
            return "never";
        }
        return String.format(
                Locale.ROOT, value == Math.rint(value) ? "%.0f" : formatPatternFor(Math.abs(value)), value);
    }

    private static String formatPatternFor(double magnitude) {
        if (magnitude >= 100) {
            return "%.0f";
        }
        return magnitude >= 10 ? "%.1f" : magnitude >= 0.1 ? "%.2f" : "%.3f";
    }

    private List<Double> values(String subject) {
        List<Double> values = rounds.get(subject);
        if (values == null) {
            throw new IllegalArgumentException("[" + name + "] has no subject " + subject);
        }
        return values;
    }

    private double[] sortedValues(String subject) {
        return values(subject).stream()
                .mapToDouble(Double::doubleValue)
                .sorted()
                .toArray();
    }
}
