package dev.muster.runtime;

import dev.muster.runtime.health.Metric;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Collects metrics; their names say which are counters. Labels must come from small sets, never from entity ids. */
final class MetricList {
    private final List<Metric> metrics = new ArrayList<>();

    void add(String name, String help, Number value) {
        add(name, help, "", Map.of("", value));
    }

    void add(String name, String help, String label, Map<String, ? extends Number> values) {
        SortedMap<String, Double> doubles = new TreeMap<>();
        values.forEach((labelValue, value) -> doubles.put(labelValue, value.doubleValue()));
        metrics.add(new Metric(name, help, label, doubles));
    }

    List<Metric> metrics() {
        return List.copyOf(metrics);
    }
}
