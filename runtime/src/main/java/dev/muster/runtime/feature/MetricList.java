package dev.muster.runtime.feature;

import dev.muster.runtime.health.Metric;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Collects one snapshot of a node's metrics. A name that ends in {@code _total} denotes a counter. Label values must
 * come from small sets, and never from entity ids.
 */
public record MetricList(List<Metric> metrics) {
    public void add(String name, String help, Number value) {
        add(name, help, "", Map.of("", value));
    }

    public void add(String name, String help, String label, Map<String, ? extends Number> values) {
        SortedMap<String, Double> doubles = new TreeMap<>();
        values.forEach((labelValue, value) -> doubles.put(labelValue, value.doubleValue()));
        metrics.add(new Metric(name, help, label, doubles));
    }
}
