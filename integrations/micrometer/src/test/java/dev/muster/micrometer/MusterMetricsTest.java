package dev.muster.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.runtime.health.PrometheusText;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.RequestRejected;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("extended")
class MusterMetricsTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private Node.Builder builder;
    private Node node;
    private MusterMetrics metrics;

    @BeforeEach
    void start(@TempDir Path data) {
        builder = Node.named("measured")
                .data(data)
                .shards(8)
                .entity(Purse.class, Purse::new, EntitySettings.defaults().withAskTimeout(PATIENCE));
        node = builder.start();
        metrics = new MusterMetrics(node);
        metrics.bindTo(registry);
    }

    @AfterEach
    void stop() {
        metrics.close();
        node.close();
    }

    @Test
    @Tag("slow")
    void entity_operations_have_histograms_by_type_request_and_result() {
        EntityRef<Purse> purse = node.entity(Purse.class, "secret-id");

        purse.await(new Purse.Add(1));
        purse.once("key").await(new Purse.Add(2));
        assertThatThrownBy(() -> purse.await(new Purse.Add(0))).isInstanceOf(RequestRejected.class);
        purse.await(new Purse.Echo(List.of("x".repeat(2000))));

        String added = "{request=\"Add\",result=\"success\",type=\"Purse\"";
        String echoed = "{request=\"Echo\",result=\"success\",type=\"Purse\"";
        assertThat(registry.scrape().lines())
                .contains(
                        "muster_ask_total" + added + "} 2.0",
                        "muster_ask_total{request=\"Add\",result=\"rejected\",type=\"Purse\"} 1.0",
                        "muster_ask_duration_seconds_bucket" + added + ",le=\"+Inf\"} 2",
                        "muster_handle_duration_seconds_count" + added + "} 2",
                        "muster_persist_duration_seconds_count" + added + "} 2",
                        "muster_persist_size_bytes_bucket" + added + ",le=\"64.0\"} 2",
                        "muster_handle_size_bytes_bucket" + echoed + ",le=\"1024.0\"} 0",
                        "muster_handle_size_bytes_bucket" + echoed + ",le=\"4096.0\"} 1",
                        "muster_ask_size_bytes_bucket" + echoed + ",le=\"1024.0\"} 0",
                        "muster_ask_size_bytes_bucket" + echoed + ",le=\"4096.0\"} 1",
                        "muster_recover_duration_seconds_count{result=\"success\",type=\"Purse\"} 1")
                .noneMatch(line -> line.contains("secret-id"));
    }

    @Test
    void publishes_every_series_of_the_metrics_endpoint_under_the_same_name_until_closed() {
        AtomicBoolean isWarm = new AtomicBoolean();
        node.readiness().require("cache", () -> isWarm.get() ? Optional.empty() : Optional.of("cold"));

        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(seriesOf(registry.scrape()))
                        .containsAll(seriesOf(PrometheusText.of(node.metrics()))));
        assertThat(registry.scrape())
                .contains("muster_ready{check=\"cache\"} 0.0", "muster_ready{check=\"lease\"} 1.0")
                .contains("muster_downing_decisions_total{ground=\"crash\"} 0.0", "muster_build_info{version=\"");
        assertThat(registry.get("muster.journal.size.bytes").gauge().value()).isPositive();
        isWarm.set(true);
        await().atMost(PATIENCE).until(() -> registry.scrape().contains("muster_ready{check=\"cache\"} 1.0"));

        metrics.close();
        node.entity(Purse.class, "a").await(new Purse.Get());

        assertThat(registry.getMeters()).isEmpty();
    }

    @Test
    @Tag("slow")
    void a_joining_member_receives_shards_and_has_meters_until_it_leaves() {
        for (int purse = 0; purse < 100; purse++) {
            node.entity(Purse.class, "p" + purse).await(new Purse.Get());
        }

        String series;
        try (Node other = builder.seeds(node.self().node().address()).start()) {
            series = "muster_swim_link_down{node=\"" + other.self().node().address() + "\"}";
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(registry.scrape())
                            .contains(
                                    series,
                                    "muster_handoff_duration_seconds_count{result=\"success\",type=\"Purse\"}"));
        }

        await().atMost(PATIENCE).until(() -> !registry.scrape().contains(series));
    }

    private static List<String> seriesOf(String page) {
        return page.lines()
                .filter(line -> !line.startsWith("#"))
                .map(line -> line.substring(0, line.lastIndexOf(' ')))
                .toList();
    }
}
