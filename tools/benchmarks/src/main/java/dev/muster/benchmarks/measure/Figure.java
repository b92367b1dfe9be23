package dev.muster.benchmarks.measure;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * One figure of a case, measured on all subjects in the same run. The first subject is compared with each of the others.
 *
 * @param cell the circumstances: how many entities, senders, and so on
 * @param name what was measured, with its unit
 * @param rounds the values of each subject, in the order of the table; each has at least one
 */
public record Figure(String cell, String name, Map<String, List<Double>> rounds) {
    /** Copies the rounds, and refuses a subject without any. */
    public Figure {
        Map<String, List<Double>> copy = new LinkedHashMap<>();
        rounds.forEach((subject, values) -> copy.put(subject, List.copyOf(values)));
        rounds = Collections.unmodifiableMap(copy);
        if (rounds.isEmpty() || rounds.values().stream().anyMatch(List::isEmpty)) {
            throw new IllegalArgumentException("rounds of [" + name + "] must not be empty");
        }
    }

    /** The first subject: the one that is compared. */
    public String firstSubject() {
        return rounds.keySet().iterator().next();
    }

    /** The median of a subject's rounds. */
    public double median(String subject) {
        double[] sorted = sortedValues(subject);
        int middle = sorted.length / 2;
        return sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
    }

    /** The lowest of a subject's rounds. */
    public double min(String subject) {
        return sortedValues(subject)[0];
    }

    /** The highest of a subject's rounds. */
    public double max(String subject) {
        double[] sorted = sortedValues(subject);
        return sorted[sorted.length - 1];
    }

    /** Median of the first subject over that of {@code subject}, to two digits that matter; {@code -} where there is none. */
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

    /** Median and range of a subject, for a table; the median alone of a single round. */
    public String describe(String subject) {
        String median = formatValue(median(subject));
        return values(subject).size() == 1
                ? median
                : median + " [" + formatValue(min(subject)) + ".." + formatValue(max(subject)) + "]";
    }

    /** Three digits that matter; whole numbers from a hundred up. What was infinite never came. */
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
