package dev.muster.runtime.health;

import java.util.List;
import java.util.Locale;
import java.util.SortedMap;

/**
 * Builds a page in the Prometheus text exposition format, version 0.0.4.
 *
 * <p>Metric names must match {@code muster_[a-z0-9_]+}; any other name causes an {@link IllegalArgumentException}.
 * Label values must come from small, fixed sets, and never from entity ids. An instance builds one page and is not
 * thread safe.
 */
public final class PrometheusText {
    private final StringBuilder text = new StringBuilder();

    /** Creates an empty page. */
    public PrometheusText() {}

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
        return page.text();
    }

    /** Appends a gauge with a single value, and returns this page. */
    public PrometheusText gauge(String name, String help, double value) {
        return appendHeader(name, help, "gauge").appendSample(name, "", value);
    }

    /** Appends a gauge with a single integer value, and returns this page. */
    public PrometheusText gauge(String name, String help, long value) {
        return gauge(name, help, (double) value);
    }

    /**
     * Appends a counter with a single value, and returns this page.
     *
     * @throws IllegalArgumentException if the name does not end in {@code _total}
     */
    public PrometheusText counter(String name, String help, long value) {
        requireCounterSuffix(name);
        return appendHeader(name, help, "counter").appendSample(name, "", (double) value);
    }

    /**
     * Appends a gauge with one sample per label value, and returns this page.
     *
     * @param label the name of the label
     * @param values the samples by label value
     */
    public PrometheusText gauges(String name, String help, String label, SortedMap<String, ? extends Number> values) {
        appendHeader(name, help, "gauge");
        return appendSamples(name, label, values);
    }

    /**
     * Appends a counter with one sample per label value, and returns this page.
     *
     * @param label the name of the label
     * @param values the samples by label value
     * @throws IllegalArgumentException if the name does not end in {@code _total}
     */
    public PrometheusText counters(String name, String help, String label, SortedMap<String, ? extends Number> values) {
        requireCounterSuffix(name);
        appendHeader(name, help, "counter");
        return appendSamples(name, label, values);
    }

    /** Returns the text that has been appended so far. */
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

    @SuppressWarnings("UnusedReturnValue") // only some callers chain the result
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
