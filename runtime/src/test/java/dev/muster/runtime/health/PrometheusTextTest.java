package dev.muster.runtime.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class PrometheusTextTest {
    @Test
    void metrics_are_written_with_help_type_and_escaped_labels() {
        String page = PrometheusText.of(List.of(
                metric("muster_start_seconds", "Start.", "", Map.of("", 1.25)),
                metric("muster_drops_total", "Drops.", "", Map.of("", 3.0)),
                metric("muster_shards", "Shards.", "type", Map.of("a\"b", 2.0)),
                metric("muster_things_total", "Things.", "kind", Map.of("new", 4.0))));

        assertThat(page).isEqualTo("""
                        # HELP muster_start_seconds Start.
                        # TYPE muster_start_seconds gauge
                        muster_start_seconds 1.25000
                        # HELP muster_drops_total Drops.
                        # TYPE muster_drops_total counter
                        muster_drops_total 3
                        # HELP muster_shards Shards.
                        # TYPE muster_shards gauge
                        muster_shards{type="a\\"b"} 2
                        # HELP muster_things_total Things.
                        # TYPE muster_things_total counter
                        muster_things_total{kind="new"} 4
                        """);
    }

    @Test
    void rejects_invalid_metric_names() {
        assertThatThrownBy(() -> PrometheusText.of(List.of(metric("drops", "Drops.", "", Map.of("", 3.0)))))
                .hasMessage("a metric's name must start with muster_ and be in lower case, was drops");
    }

    private static Metric metric(String name, String help, String label, Map<String, Double> values) {
        return new Metric(name, help, label, new TreeMap<>(values));
    }
}
