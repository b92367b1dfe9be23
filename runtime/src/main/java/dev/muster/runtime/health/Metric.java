package dev.muster.runtime.health;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A snapshot of one metric, with either a single value or one value for each value of a label.
 *
 * @param name the Prometheus name; a counter's name ends in {@code _total}
 * @param help a one-sentence description
 * @param label the name of the label; empty if the metric has a single value
 * @param values the values by label value; a single value is stored under the empty string
 */
public record Metric(String name, String help, String label, SortedMap<String, Double> values) {
    /** Creates a metric with an unmodifiable copy of the values. */
    public Metric {
        values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
    }

    /**
     * Returns whether this metric is a counter, which only increases while the process runs. Otherwise it is a gauge.
     */
    public boolean isCounter() {
        return name.endsWith("_total");
    }
}
