package dev.muster.micrometer;

import dev.muster.runtime.health.Metric;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Maintains a Micrometer gauge or counter for each metric series that a node publishes. Thread safe. */
final class NodeMeters {
    /**
     * A scrape reads each meter separately. Caching the values for this long lets one query of the node serve the whole
     * scrape.
     */
    private static final long CACHE_TTL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final MeterRegistry registry;
    private final Supplier<List<Metric>> source;
    private final Map<Series, Meter> meters = new HashMap<>();
    private volatile MetricsSnapshot cachedSnapshot;
    private boolean isClosed;

    private record Series(String name, String help, boolean isCounter, Tags tags) {}

    private record MetricsSnapshot(long takenAtNanos, Map<Series, Double> values) {}

    NodeMeters(MeterRegistry registry, Supplier<List<Metric>> source) {
        this.registry = registry;
        this.source = source;
        this.cachedSnapshot = takeSnapshot(source);
    }

    /** Registers meters for new series and removes the meters of series that no longer exist. */
    synchronized void refresh() {
        if (isClosed) {
            return;
        }
        Map<Series, Double> current = currentValues();
        Map.copyOf(meters).forEach((series, meter) -> {
            if (!current.containsKey(series)) {
                meters.remove(series);
                registry.remove(meter);
            }
        });
        current.keySet().forEach(series -> meters.computeIfAbsent(series, this::register));
    }

    synchronized void close() {
        isClosed = true;
        meters.values().forEach(registry::remove);
        meters.clear();
    }

    private Meter register(Series series) {
        String name = series.name().replaceFirst("_total$", "").replace('_', '.');
        if (series.isCounter()) {
            return FunctionCounter.builder(name, this, self -> self.valueOf(series))
                    .description(series.help())
                    .tags(series.tags())
                    .register(registry);
        }
        return Gauge.builder(name, this, self -> self.valueOf(series))
                .description(series.help())
                .tags(series.tags())
                .register(registry);
    }

    private double valueOf(Series series) {
        return currentValues().getOrDefault(series, series.isCounter() ? 0 : Double.NaN);
    }

    private Map<Series, Double> currentValues() {
        MetricsSnapshot current = cachedSnapshot;
        if (System.nanoTime() - current.takenAtNanos() > CACHE_TTL_NANOS) {
            current = takeSnapshot(source);
            cachedSnapshot = current;
        }
        return current.values();
    }

    private static MetricsSnapshot takeSnapshot(Supplier<List<Metric>> source) {
        Map<Series, Double> values = new HashMap<>();
        for (Metric metric : source.get()) {
            metric.values().forEach((label, value) -> {
                Tags tags = metric.label().isEmpty() ? Tags.empty() : Tags.of(metric.label(), label);
                values.put(new Series(metric.name(), metric.help(), metric.isCounter(), tags), value);
            });
        }
        return new MetricsSnapshot(System.nanoTime(), values);
    }
}
