package dev.muster.runtime.web;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.entities.foundation.subscription.Subscriptions;
import dev.muster.runtime.Node;
import dev.muster.runtime.live.Tally;
import dev.muster.sharding.Topic;
import java.io.BufferedReader;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Streams of real nodes. */
@Tag("slow")
@Tag("real-time")
class LiveStreamsTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @TempDir
    private Path data;

    private Node.Builder withTally() {
        return Node.named("streams")
                .data(data)
                .entity(Tally.class, Tally::new)
                .web(
                        0,
                        (node, routes) -> routes.withPublicAccess()
                                .events(
                                        "/total",
                                        request -> ServerSentEvents.of(
                                                node.entity(Tally.class, "t").watch(new Tally.Get())))
                                .events(
                                        "/writes",
                                        request -> ServerSentEvents.of(
                                                node.entity(Tally.class, "t").watch(new Tally.Add(1))))
                                .events("/events", request -> ServerSentEvents.of(node.eventsOf(Tally.class, "t"))));
    }

    private static Node.Builder withTopic() {
        return Node.named("streams")
                .topics()
                .joinTimeout(PATIENCE)
                .web(
                        0,
                        (node, routes) -> routes.withPublicAccess()
                                .events("/news", request -> ServerSentEvents.of(node.topic("news", String.class))));
    }

    @Test
    void a_client_resumes_a_topic_on_a_second_node() throws IOException {
        try (Node first = withTopic().start();
                Node second = withTopic().seeds(first.self().node().address()).start()) {
            Topic<String> news = first.topic("news", String.class);
            String lastId;
            try (StreamSocket client = connect(first, "/news")) {
                assertThat(client.next("event: ")).isEqualTo("started");
                news.publish("one").toCompletableFuture().join();
                lastId = client.next("id: ");
                assertThat(client.next("data: ")).isEqualTo("\"one\"");
            }

            news.publish("two").toCompletableFuture().join();

            try (StreamSocket client = connect(second, "/news", "Last-Event-ID: " + lastId)) {
                assertThat(client.next("data: ")).isEqualTo("\"two\"");
            }
        }
    }

    @Test
    void a_client_resumes_the_events_of_an_entity_or_gets_a_gap() throws IOException {
        try (Node node = withTally().start()) {
            node.entity(Tally.class, "t").await(new Tally.Add(1));
            node.entity(Tally.class, "t").await(new Tally.Add(1));

            try (StreamSocket resumed = connect(node, "/events", "Last-Event-ID: 1");
                    StreamSocket lost = connect(node, "/events", "Last-Event-ID: nonsense")) {
                assertThat(resumed.next("data: ")).isEqualTo("{\"total\":2}");
                assertThat(lost.next("event: ")).isEqualTo("gap");
            }
        }
    }

    @Test
    void a_rejected_watch_fails_its_stream_but_a_stopping_node_only_ends_it() throws IOException {
        Node node = withTally().start();
        try (StreamSocket rejected = connect(node, "/writes");
                StreamSocket watching = connect(node, "/total")) {
            assertThat(rejected.remainingLines()).contains("event: failed", "data: {\"reason\":\"REJECTED\"}");
            assertThat(watching.next("data: ")).isEqualTo("0");

            node.close();

            assertThat(watching.remainingLines()).noneMatch(line -> line.startsWith("event: "));
        } finally {
            node.close();
        }
    }

    @Test
    void one_node_serves_ten_thousand_streams_without_a_thread_for_each() throws Exception {
        int count = 10_000;
        try (Node node = withTally().start()) {
            node.entity(Tally.class, "t").await(new Tally.Get());
            long heapBefore = usedHeap();
            long startNanos = System.nanoTime();
            Process clients = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-Xmx400m",
                            "-cp",
                            System.getProperty("java.class.path"),
                            StreamSocket.class.getName(),
                            Integer.toString(node.webAddress().getPort()),
                            "/total",
                            Integer.toString(count))
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            try (BufferedReader progress = clients.inputReader(UTF_8)) {
                assertThat(progress.readLine()).isEqualTo("open");
                long openMillis = (System.nanoTime() - startNanos) / 1_000_000;
                long streamThreads = Thread.getAllStackTraces().keySet().stream()
                        .filter(thread -> thread.getName().startsWith("muster-events"))
                        .count();
                int threads = ManagementFactory.getThreadMXBean().getThreadCount();
                long bytesEach = (usedHeap() - heapBefore) / count;
                try (StreamSocket extra = connect(node, "/total");
                        StreamSocket probe = connect(node, "/ready")) {
                    assertThat(extra.next("HTTP/1.1 ")).startsWith("503");
                    assertThat(probe.next("HTTP/1.1 ")).startsWith("200");
                }

                startNanos = System.nanoTime();
                node.entity(Tally.class, "t").await(new Tally.Add(1));
                assertThat(progress.readLine()).isEqualTo("updated");

                System.out.printf(
                        "%d streams: opened in %d ms, updated in %d ms, %d threads (%d for streams), %d bytes of heap each%n",
                        count,
                        openMillis,
                        (System.nanoTime() - startNanos) / 1_000_000,
                        threads,
                        streamThreads,
                        bytesEach);
                assertThat(threads).isLessThan(count / 10);
                assertThat(bytesEach).isLessThan(50_000);
            } finally {
                clients.destroyForcibly();
            }
            await().atMost(PATIENCE)
                    .until(() -> Subscriptions.of(node.system()).feeds().isEmpty());
        }
    }

    private static long usedHeap() {
        ManagementFactory.getMemoryMXBean().gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }

    private static StreamSocket connect(Node node, String path, String... headers) throws IOException {
        return new StreamSocket(node.webAddress().getPort(), path, headers);
    }
}
