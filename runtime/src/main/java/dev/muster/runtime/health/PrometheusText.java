package dev.muster.runtime.health;

import java.util.List;
import java.util.Locale;
import java.util.SortedMap;

/**
 * Writes figures in Prometheus' text format 0.0.4. Labels must come from small fixed sets, never from entity ids. Not thread
 * safe: made for one page.
 */
public final class PrometheusText {
    private final StringBuilder text = new StringBuilder();

    /** An empty page. */
    public PrometheusText() {}

    /** The page that shows {@code metrics}. */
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
        return page.text();
    }

    /** A value that goes up and down. */
    public PrometheusText gauge(String name, String help, double value) {
        return appendHeader(name, help, "gauge").appendSample(name, "", value);
    }

    /** A whole value that goes up and down. */
    public PrometheusText gauge(String name, String help, long value) {
        return gauge(name, help, (double) value);
    }

    /** A value that only grows while the process lives; its name ends in {@code _total}. */
    public PrometheusText counter(String name, String help, long value) {
        requireCounterSuffix(name);
        return appendHeader(name, help, "counter").appendSample(name, "", (double) value);
    }

    /** A gauge of several values, told apart by one label. */
    public PrometheusText gauges(String name, String help, String label, SortedMap<String, ? extends Number> values) {
        appendHeader(name, help, "gauge");
        return appendSamples(name, label, values);
    }

    /** A counter of several values, told apart by one label; its name ends in {@code _total}. */
    public PrometheusText counters(String name, String help, String label, SortedMap<String, ? extends Number> values) {
        requireCounterSuffix(name);
        appendHeader(name, help, "counter");
        return appendSamples(name, label, values);
    }

    /** The page so far. */
    public String text() {
        return text.toString();
    }

    private static void requireCounterSuffix(String name) {
        if (!name.endsWith("_total")) {
            throw new IllegalArgumentException("the name of a counter must end in _total, was " + name);
        }
    }

    private PrometheusText appendSamples(String name, String label, SortedMap<String, ? extends Number> values) {
        values.forEach((labelValue, value) ->
                appendSample(name, "{" + label + "=\"" + escape(labelValue) + "\"}", value.doubleValue()));
        return this;
    }

    private PrometheusText appendHeader(String name, String help, String type) {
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
        return this;
    }

    @SuppressWarnings("UnusedReturnValue") // chained by some callers only
    private PrometheusText appendSample(String name, String labels, double value) {
        boolean isWhole = value == Math.rint(value) && Math.abs(value) < 1e15;
        text.append(name).append(labels).append(' ');
        text.append(isWhole ? Long.toString((long) value) : String.format(Locale.ROOT, "%.6g", value));
        text.append('\n');
        return this;
    }

    private static String escape(String value) {
        return value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    }
}
