package dev.muster.runtime.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
@Tag("extended")
class EventStreamTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final int MAX_STREAMS = 100;
    private static final int MAX_HEARTBEATS = 25;

    private final AtomicReference<String> view = new AtomicReference<>("first");
    private final AtomicBoolean isOtherOnce = new AtomicBoolean();
    private final AtomicInteger visitors = new AtomicInteger();
    /**
     * Counts the snapshots of {@code /slow}. The first, taken when a client connects, returns immediately; the second
     * blocks until the test ends.
     */
    private final CountDownLatch slowSnapshots = new CountDownLatch(2);

    private final CountDownLatch end = new CountDownLatch(1);
    private final List<Socket> sockets = new ArrayList<>();
    private EventStream stream;
    private WebServer server;

    @BeforeEach
    void start() throws IOException {
        Routes routes = new Routes().limitStreams(MAX_STREAMS);
        stream = routes.events("/events", () -> isOtherOnce.getAndSet(false) ? "other" : view.get(), request -> {
            visitors.incrementAndGet();
            return visitors::decrementAndGet;
        });
        routes.events("/slow", () -> {
            slowSnapshots.countDown();
            awaitEnd(slowSnapshots.getCount() == 0);
            return "slow";
        });
        routes.events("/stuck", () -> {
            awaitEnd(true);
            return "stuck";
        });
        server = WebServer.start("127.0.0.1", 0, List.of(), routes);
    }

    @AfterEach
    void stop() throws IOException {
        end.countDown();
        for (Socket socket : sockets) {
            socket.close();
        }
        server.close();
    }

    @Test
    void a_client_gets_the_current_snapshot_and_then_its_changes() throws IOException {
        BufferedReader reader = reader(connect());
        assertThat(next(reader, "first")).isEqualTo("first");

        view.set("second");

        assertThat(next(reader, "second")).isEqualTo("second");
    }

    @Test
    void a_reconnecting_client_gets_the_latest_snapshot_of_each_name_and_later_changes() throws IOException {
        Socket before = connect();
        view.set("second");
        assertThat(next(reader(before), "second")).isEqualTo("second");
        before.close();
        await().atMost(PATIENCE).until(() -> stream.clients() == 0);
        stream.publishSnapshot("score", "2:0");
        isOtherOnce.set(true);

        BufferedReader again = reader(connect());

        assertThat(next(again, "2:0")).isEqualTo("2:0");
        assertThat(next(again, "second")).isEqualTo("second");
    }

    @Test
    void a_slow_snapshot_delays_neither_other_streams_nor_closing() throws Exception {
        BufferedReader slow = reader(connect("/slow"));
        assertThat(next(slow, "slow")).isEqualTo("slow");
        assertThat(slowSnapshots.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
        BufferedReader reader = reader(connect());
        assertThat(next(reader, "first")).isEqualTo("first");

        view.set("second");

        assertThat(next(reader, "second")).isEqualTo("second");
        assertThat(CompletableFuture.runAsync(server::close)).succeedsWithin(PATIENCE);
    }

    @Test
    void clients_that_wait_for_their_first_snapshot_do_not_block_other_requests() throws IOException {
        for (int i = 0; i < 32; i++) {
            assertThat(reader(connect("/stuck")).readLine()).startsWith("HTTP/1.1 200");
        }

        assertThat(next(reader(connect()), "first")).isEqualTo("first");
    }

    /**
     * Blocks until the test ends if {@code isToWait} is set. Ignores interrupts, as an application's snapshot function
     * might.
     */
    private void awaitEnd(boolean isToWait) {
        while (isToWait && end.getCount() > 0) {
            LockSupport.parkNanos(1_000_000);
        }
    }

    @Test
    @Tag("slow")
    void a_client_that_does_not_read_is_disconnected_without_delaying_the_others() throws IOException {
        connect();
        BufferedReader reader = reader(connect());
        await().atMost(PATIENCE).until(() -> stream.clients() == 2);

        long begin = System.nanoTime();
        String large = "x".repeat(200_000);
        for (int i = 0; i < 100; i++) {
            stream.publish("load", i + large);
            assertThat(next(reader, i + "x")).startsWith(i + "x");
        }
        // The rest of the large event has to be read too, or both clients would stall.
        stream.publish("load", "last");
        assertThat(next(reader, "last")).isEqualTo("last");

        assertThat(Duration.ofNanos(System.nanoTime() - begin)).isLessThan(PATIENCE);
        await().atMost(PATIENCE).until(() -> stream.clients() == 1);
        assertThat(stream.cutOff()).isEqualTo(1);
        await().atMost(PATIENCE).until(() -> stream.dropped() > 0);
        stream.publish("load", "still connected");
        assertThat(next(reader, "still")).isEqualTo("still connected");
    }

    @Test
    void a_client_beyond_the_limit_gets_a_retry_instruction() throws IOException {
        for (int i = 0; i < MAX_STREAMS; i++) {
            connect();
        }
        await().atMost(PATIENCE).until(() -> stream.clients() == MAX_STREAMS);

        BufferedReader refused = reader(connect());

        assertThat(refused.readLine()).startsWith("HTTP/1.1 200");
        assertThat(refused.lines().takeWhile(line -> !line.startsWith("retry: ")))
                .anyMatch(line -> line.equalsIgnoreCase("content-type: text/event-stream"))
                .anyMatch(line -> line.startsWith(": this node has reached its limit"));
        assertThat(refused.readLine()).isEmpty();
        assertThat(stream.clients()).isEqualTo(MAX_STREAMS);
    }

    @Test
    void a_client_whose_queue_overflows_gets_a_gap_and_then_the_newest_events() throws IOException {
        BufferedReader reader = reader(connect());
        assertThat(next(reader, "first")).isEqualTo("first");

        String large = "x".repeat(100_000);
        for (int i = 0; i < 200; i++) {
            stream.publish("load", large);
        }
        stream.publish("load", "last");

        assertThat(reader.lines()
                        .takeWhile(line -> !line.equals("data: last"))
                        .filter(line -> line.startsWith("event")))
                .contains("event: gap");
        assertThat(stream.dropped()).isPositive();
    }

    @Test
    void a_head_request_gets_the_media_type_of_the_stream() throws Exception {
        HttpRequest head = HttpRequest.newBuilder(server.address().resolve("/events"))
                .method("HEAD", HttpRequest.BodyPublishers.noBody())
                .build();

        HttpResponse<Void> answer = HttpClient.newHttpClient().send(head, HttpResponse.BodyHandlers.discarding());

        assertThat(answer.statusCode()).isEqualTo(200);
        assertThat(answer.headers().firstValue("Content-Type")).hasValue("text/event-stream");
    }

    @Test
    void the_resource_of_a_client_is_closed_when_it_disconnects() throws IOException {
        Socket socket = connect();
        await().atMost(PATIENCE).until(() -> visitors.get() == 1);

        socket.close();

        await().atMost(PATIENCE).until(() -> visitors.get() == 0);
        await().atMost(PATIENCE).until(() -> stream.clients() == 0);
    }

    @Test
    void closing_the_server_ends_the_streams() throws IOException {
        BufferedReader reader = reader(connect());
        assertThat(next(reader, "first")).isEqualTo("first");

        server.close();

        await().atMost(PATIENCE).until(() -> stream.clients() == 0 && visitors.get() == 0);
    }

    private Socket connect() throws IOException {
        return connect("/events");
    }

    private Socket connect(String path) throws IOException {
        Socket socket = new Socket();
        sockets.add(socket);
        socket.setReceiveBufferSize(8 * 1024);
        socket.setSoTimeout((int) PATIENCE.toMillis());
        socket.connect(new InetSocketAddress(
                InetAddress.getLoopbackAddress(), server.address().getPort()));
        socket.getOutputStream()
                .write(("GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n").getBytes(StandardCharsets.UTF_8));
        return socket;
    }

    private static BufferedReader reader(Socket socket) throws IOException {
        return new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
    }

    /**
     * Returns the data of the next event that starts with {@code beginning}. Only the prefix is compared, because
     * chunked encoding can split a long line.
     */
    private static String next(BufferedReader reader, String beginning) throws IOException {
        int heartbeats = 0;
        String line = reader.readLine();
        while (line != null && heartbeats < MAX_HEARTBEATS && !line.startsWith("data: " + beginning)) {
            heartbeats += line.startsWith(": keep-alive") ? 1 : 0;
            line = reader.readLine();
        }
        return line == null || heartbeats == MAX_HEARTBEATS ? "nothing more came" : line.substring("data: ".length());
    }
}
