package dev.muster.runtime.health;

import java.util.List;
import java.util.Locale;
import java.util.SortedMap;

/**
 * Builds a page in the Prometheus text exposition format, version 0.0.4.
 *
 * <p>Metric names must match {@code muster_[a-z0-9_]+}; any other name causes an {@link IllegalArgumentException}.
 * Label values must come from small, fixed sets, and never from entity ids.
 */
public final class PrometheusText {
    private final StringBuilder text = new StringBuilder();

    private PrometheusText() {}

    /** Returns {@code metrics} in the Prometheus text format. */
    public static String of(List<Metric> metrics) {
        PrometheusText page = new PrometheusText();
        for (Metric metric : metrics) {
            page.appendHeader(metric.name(), metric.help(), metric.isCounter() ? "counter" : "gauge");
            if (metric.label().isEmpty()) {
                metric.values().values().forEach(value -> page.appendSample(metric.name(), "", value));
            } else {
                page.appendSamples(metric.name(), metric.label(), metric.values());
            }
        }
        return page.text.toString();
    }

    private void appendSamples(String name, String label, SortedMap<String, ? extends Number> values) {
        values.forEach((labelValue, value) ->
                appendSample(name, "{" + label + "=\"" + escape(labelValue) + "\"}", value.doubleValue()));
    }

    private void appendHeader(String name, String help, String type) {
        if (!name.matches("muster_[a-z0-9_]+")) {
            throw new IllegalArgumentException(
                    "a metric's name must start with muster_ and be in lower case, was " + name);
        }
        text.append("# HELP ")
                .append(name)
                .append(' ')
                .append(help.replace("\n", " "))
                .append('\n');
        text.append("# TYPE ").append(name).append(' ').append(type).append('\n');
    }

    private void appendSample(String name, String labels, double value) {
        boolean isWhole = value == Math.rint(value) && Math.abs(value) < 1e15;
        text.append(name).append(labels).append(' ');
        text.append(isWhole ? Long.toString((long) value) : String.format(Locale.ROOT, "%.6g", value));
        text.append('\n');
    }

    private static String escape(String value) {
        return value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    }
}
