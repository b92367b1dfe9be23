package dev.muster.runtime.health;

import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A figure of a node at one moment, or several that one label tells apart.
 *
 * @param name as Prometheus has it; that of a counter ends in {@code _total}
 * @param help a sentence that says what it is
 * @param label what tells the values apart; empty if there is only one
 * @param values by the value of the label; the only one stands under the empty text
 */
public record Metric(String name, String help, String label, SortedMap<String, Double> values) {
    /** Copies the values. */
    public Metric {
        values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
    }

    /** Whether it only grows while the process lives. */
    public boolean isCounter() {
        return name.endsWith("_total");
    }
}
