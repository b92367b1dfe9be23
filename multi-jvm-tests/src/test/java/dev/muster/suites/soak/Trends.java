package dev.muster.suites.soak;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The measurements of a soak, one per round for each figure. The first quarter of the rounds is the warm-up. A figure
 * has drifted if its median in the last quarter exceeds its median in the second quarter by more than its tolerance.
 */
final class Trends {
    private final Map<String, Trend> trends = new LinkedHashMap<>();

    private record Trend(String name, double maxRatio, List<Double> values) {
        double medianOfQuarter(int quarter) {
            return percentile(values.subList(values.size() * (quarter - 1) / 4, values.size() * quarter / 4), 50);
        }

        boolean hasDrifted() {
            return medianOfQuarter(4) > medianOfQuarter(2) * maxRatio;
        }

        String describe() {
            return String.format(Locale.ROOT, "%s: %.1f, then %.1f", name, medianOfQuarter(2), medianOfQuarter(4));
        }
    }

    /** Records a figure that may grow to at most {@code maxRatio} times its value after the warm-up. */
    void record(String name, double value, double maxRatio) {
        trends.computeIfAbsent(name, key -> new Trend(name, maxRatio, new ArrayList<>()))
                .values()
                .add(value);
    }

    /** Records a figure that is only reported. */
    void record(String name, double value) {
        record(name, value, Double.POSITIVE_INFINITY);
    }

    String describeLastRound() {
        return trends.values().stream()
                .map(trend -> String.format(
                        Locale.ROOT,
                        "%s %.1f",
                        trend.name(),
                        trend.values().get(trend.values().size() - 1)))
                .collect(Collectors.joining(", "));
    }

    List<String> describeAll() {
        return trends.values().stream().map(Trend::describe).toList();
    }

    List<String> describeDrifted() {
        return trends.values().stream()
                .filter(Trend::hasDrifted)
                .map(Trend::describe)
                .toList();
    }

    static double percentile(List<? extends Number> values, int percent) {
        double[] sorted =
                values.stream().mapToDouble(Number::doubleValue).sorted().toArray();
        return sorted[Math.min(sorted.length * percent / 100, sorted.length - 1)];
    }
}
