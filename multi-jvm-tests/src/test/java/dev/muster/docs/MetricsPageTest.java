package dev.muster.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.micrometer.MusterMetrics;
import dev.muster.runtime.Node;
import dev.muster.runtime.TlsSettings;
import dev.muster.runtime.health.Metric;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks {@code docs/reference/metrics.md} against a running node. The node uses TLS and SQLite, serves a request and
 * hands off its shard, because some metrics exist only then.
 */
@org.junit.jupiter.api.Tag("real-time")
@org.junit.jupiter.api.Tag("extended")
class MetricsPageTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final MarkdownPage PAGE = MarkdownPage.read(Path.of("docs/reference/metrics.md"));
    private static final MarkdownPage MICROMETER_ONLY = PAGE.between("Request histograms", "Failure detector events");

    /** Tags whose values come from the application or its deployment, so that the page cannot list them. */
    private static final Set<String> OPEN_TAGS =
            Set.of("schedule", "version", "node", "type", "consumer", "source", "limit", "view");

    private static List<Metric> nodeMetrics;
    private static List<Row> meters;

    private record Row(String prometheusName, String micrometerName, String type, Set<String> tags) {}

    /** Its request and reply contain lists, which are encoded even within one node and therefore have a size. */
    static final class Notebook extends EventSourcedEntity<Notebook, Integer, Notebook.Written> {
        sealed interface Command<R> extends Request<Notebook, R> permits Write {}

        record Write(List<String> lines) implements Command<List<String>> {}

        record Written(List<String> lines) {}

        Notebook() {
            super(0);
            on(Write.class, write -> persist(new Written(write.lines())).thenReply(count -> write.lines()));
        }

        @Override
        protected Integer apply(Integer count, Written event) {
            return count + event.lines().size();
        }
    }

    @BeforeAll
    static void collectMetrics(@TempDir Path directory) throws Exception {
        MeterRegistry registry = new SimpleMeterRegistry();
        Node node = Node.named("metrics")
                .data(directory)
                .shards(1)
                .tls(selfSignedCertificate(directory))
                .entity(Notebook.class, Notebook::new, EntitySettings.defaults().withAskTimeout(PATIENCE))
                .start();
        try (MusterMetrics binder = new MusterMetrics(node)) {
            try (node) {
                binder.bindTo(registry);
                node.entity(Notebook.class, "a").await(new Notebook.Write(List.of("line")));
                await().atMost(PATIENCE)
                        .until(() -> node.membership().metrics().counts().containsKey("probes"));
                nodeMetrics = node.metrics();
            }
            meters = registry.getMeters().stream()
                    .map(Meter::getId)
                    .filter(id -> id.syntheticAssociation() == null) // leaves out histogram buckets
                    .map(MetricsPageTest::rowOf)
                    .distinct()
                    .toList();
        }
    }

    @Test
    void lists_exactly_the_metrics_of_the_node_with_their_types_and_tags() {
        List<Row> documented = without(rowsOf(PAGE), rowsOf(MICROMETER_ONLY));

        List<Row> exposed = nodeMetrics.stream().map(MetricsPageTest::rowOf).toList();

        assertThat(documented).doesNotHaveDuplicates();
        assertThat(without(exposed, documented)).as("missing from the page").isEmpty();
        assertThat(without(documented, exposed)).as("not exposed by the node").isEmpty();
    }

    @Test
    void lists_every_micrometer_meter() {
        assertThat(without(meters, rowsOf(PAGE))).as("missing from the page").isEmpty();
    }

    @Test
    void micrometer_has_every_listed_request_histogram() {
        List<Row> documented = rowsOf(MICROMETER_ONLY);

        assertThat(documented).isNotEmpty();
        assertThat(without(documented, meters)).as("not in the registry").isEmpty();
    }

    @Test
    void lists_exactly_the_values_of_each_fixed_tag() {
        Map<String, Set<String>> documented = new TreeMap<>();
        for (MarkdownPage.Table table : PAGE.tables("Value of")) {
            Set<String> values = new TreeSet<>();
            table.rows().forEach(row -> values.addAll(MarkdownPage.codeSpans(row.get(0))));
            documented
                    .computeIfAbsent(
                            MarkdownPage.codeSpans(table.header().get(0)).get(0), tag -> new TreeSet<>())
                    .addAll(values);
        }

        Map<String, Set<String>> exposed = new TreeMap<>();
        for (Metric metric : nodeMetrics) {
            if (!metric.label().isEmpty() && !OPEN_TAGS.contains(metric.label())) {
                exposed.computeIfAbsent(metric.label(), tag -> new TreeSet<>())
                        .addAll(metric.values().keySet());
            }
        }

        assertThat(documented).containsExactlyInAnyOrderEntriesOf(exposed);
    }

    private static List<Row> rowsOf(MarkdownPage page) {
        return page.tables("Prometheus name").stream()
                .flatMap(table -> table.rows().stream())
                .map(MetricsPageTest::rowOf)
                .toList();
    }

    /** Derives the Micrometer name by the rules that the page states. */
    private static Row rowOf(List<String> cells) {
        String name = MarkdownPage.codeSpans(cells.get(0)).get(0);
        String type = cells.get(1);
        String suffix = type.equals("histogram") ? "_(seconds|bytes)$" : "_total$";
        return new Row(
                name,
                name.replaceFirst(suffix, "").replace('_', '.'),
                type,
                new TreeSet<>(MarkdownPage.codeSpans(cells.get(2))));
    }

    /** Derives the Micrometer name, because a metric that has no values yet is not in the registry. */
    private static Row rowOf(Metric metric) {
        return new Row(
                metric.name(),
                metric.name().replaceFirst("_total$", "").replace('_', '.'),
                metric.isCounter() ? "counter" : "gauge",
                metric.label().isEmpty() ? Set.of() : Set.of(metric.label()));
    }

    /** Derives the Prometheus name by the naming convention of Micrometer's Prometheus registry. */
    private static Row rowOf(Meter.Id id) {
        String name = id.getName().replace('.', '_');
        Set<String> tags = new TreeSet<>(id.getTags().stream().map(Tag::getKey).toList());
        return switch (id.getType()) {
            case GAUGE -> new Row(name, id.getName(), "gauge", tags);
            case COUNTER -> new Row(name + "_total", id.getName(), "counter", tags);
            default -> new Row(name + "_" + id.getBaseUnit(), id.getName(), "histogram", tags);
        };
    }

    private static List<Row> without(List<Row> rows, List<Row> others) {
        return rows.stream().filter(row -> !others.contains(row)).toList();
    }

    private static TlsSettings selfSignedCertificate(Path directory) throws IOException, InterruptedException {
        Path store = directory.resolve("node.p12");
        String password = "test-only";
        Subprocess.run(
                directory,
                List.of(
                        Subprocess.JDK_BIN.resolve("keytool").toString(),
                        "-J-XX:TieredStopAtLevel=1",
                        "-genkeypair",
                        "-keyalg",
                        "EC",
                        "-dname",
                        "CN=node",
                        "-keystore",
                        store.toString(),
                        "-storepass",
                        password));
        return new TlsSettings(store, store, () -> password);
    }
}
