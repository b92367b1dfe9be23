package dev.muster.runtime.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Flow;
import java.util.concurrent.SubmissionPublisher;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
@Tag("extended")
class EventRoutesTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final SubmissionPublisher<String> source = new SubmissionPublisher<>(Runnable::run, 16);
    private final AtomicInteger floodCanceled = new AtomicInteger();
    private final AtomicInteger floodRequested = new AtomicInteger();
    private final List<StreamSocket> clients = new ArrayList<>();
    private final Routes routes = new Routes();
    private WebServer server;

    @BeforeEach
    void start() throws IOException {
        routes.get("/hello", request -> WebResponse.text("hello"))
                .events("/open", request -> ServerSentEvents.of(source))
                .events("/flood", request -> ServerSentEvents.of(flood()))
                .events("/broken", request -> {
                    throw new IllegalStateException("secret detail");
                })
                .events("/mine", request -> {
                    if (!request.header("x-user").orElse("").equals("ann")) {
                        throw new HttpProblem(403, "not yours");
                    }
                    return ServerSentEvents.of(source);
                });
        routes.withToken().events("/secret", request -> ServerSentEvents.of(source));
        server = WebServer.start("127.0.0.1", 0, List.of(), routes);
    }

    /** Publishes 100 kB whenever it is asked to. */
    private Flow.Publisher<String> flood() {
        String large = "x".repeat(100_000);
        return subscriber -> subscriber.onSubscribe(new Flow.Subscription() {
            @Override
            public void request(long count) {
                floodRequested.addAndGet((int) count);
                subscriber.onNext(large);
            }

            @Override
            public void cancel() {
                floodCanceled.incrementAndGet();
            }
        });
    }

    @AfterEach
    void stop() throws IOException {
        for (StreamSocket client : clients) {
            client.close();
        }
        server.close();
    }

    @Test
    void the_function_can_refuse_a_client_by_its_headers() throws IOException {
        assertThat(connect("/mine", "X-User: bob").next("HTTP/1.1 ")).startsWith("403");
        assertThat(connect("/mine", "X-User: ann").next("HTTP/1.1 ")).startsWith("200");
        await().atMost(PATIENCE).until(() -> routes.openStreamCount() == 1);
    }

    @Test
    void a_function_that_throws_gives_500_without_details() throws IOException {
        assertThat(String.join("\n", connect("/broken").remainingLines()))
                .startsWith("HTTP/1.1 500")
                .doesNotContain("secret detail");
    }

    @Test
    void the_token_rules_apply() throws IOException {
        assertThat(connect("/secret").next("HTTP/1.1 ")).startsWith("403");
    }

    @Test
    void a_client_beyond_the_limit_gets_503_while_other_requests_succeed() throws IOException {
        routes.limitStreams(1);
        connect("/open").next("retry: ");

        assertThat(connect("/open").next("HTTP/1.1 ")).startsWith("503");
        assertThat(connect("/hello").next("HTTP/1.1 ")).startsWith("200");
    }

    @Test
    void a_browser_is_instructed_to_retry_after_a_temporary_refusal_but_not_after_a_permanent_one() throws IOException {
        String browser = "Accept: text/event-stream";
        String afterFailure = String.join("\n", connect("/broken", browser).remainingLines());
        String forbidden = connect("/mine", browser).next("HTTP/1.1 ");
        routes.limitStreams(1);
        await().atMost(PATIENCE).until(() -> routes.openStreamCount() == 0);
        connect("/open").next("retry: ");

        String whenFull = String.join("\n", connect("/open", browser).remainingLines());

        assertThat(afterFailure).startsWith("HTTP/1.1 200").contains("\"status\":500", "\nretry: ");
        assertThat(whenFull).startsWith("HTTP/1.1 200").contains("text/event-stream", "\"status\":503", "\nretry: ");
        assertThat(forbidden).startsWith("403");
    }

    @Test
    void an_idle_stream_is_released_as_soon_as_its_client_closes() throws IOException {
        StreamSocket client = connect("/open");
        await().atMost(PATIENCE).until(source::hasSubscribers);

        client.close();

        await().atMost(PATIENCE).until(() -> !source.hasSubscribers() && routes.openStreamCount() == 0);
    }

    @Test
    void a_disconnect_cancels_the_subscription_and_frees_its_place() throws IOException {
        StreamSocket client = connect("/flood");
        client.next("data: ");

        client.close();

        await().atMost(PATIENCE).until(() -> floodCanceled.get() == 1 && routes.openStreamCount() == 0);
    }

    @Test
    void an_idle_stream_gets_keep_alive_comments() throws IOException {
        StreamSocket client = connect("/open");

        assertThat(client.next(": ")).isEqualTo("keep-alive");
    }

    @Test
    void closing_the_server_ends_the_stream_with_a_retry_time() throws IOException {
        StreamSocket client = connect("/open");
        client.next("retry: ");

        server.close();

        assertThat(client.remainingLines())
                .anyMatch(line -> line.startsWith("retry: "))
                .noneMatch(line -> line.startsWith("event: "));
        await().untilAsserted(() -> assertThat(routes.openStreamCount()).isZero());
    }

    @Test
    @Tag("slow")
    void stalled_clients_get_back_pressure_delay_nobody_and_are_disconnected() throws IOException {
        int stalled = 40;
        StreamSocket healthy = connect("/open");
        await().atMost(PATIENCE).until(source::hasSubscribers);
        for (int i = 0; i < stalled; i++) {
            connect("/flood").next("retry: ");
        }

        long worstNanos = 0;
        long deadlineNanos = System.nanoTime() + PATIENCE.toNanos();
        for (int i = 0; floodCanceled.get() < stalled && System.nanoTime() < deadlineNanos; i++) {
            long startNanos = System.nanoTime();
            source.submit("n" + i);
            assertThat(healthy.next("data: ")).isEqualTo("\"n" + i + "\"");
            worstNanos = Math.max(worstNanos, System.nanoTime() - startNanos);
        }

        System.out.println("Worst delay beside stalled clients: " + worstNanos / 1_000_000 + " ms");
        assertThat(Duration.ofNanos(worstNanos)).isLessThan(Duration.ofSeconds(3));
        assertThat(floodCanceled).hasValue(stalled);
        assertThat(routes.cutOffStreamCount()).isEqualTo(stalled);
        assertThat(floodRequested).hasValueLessThan(stalled * 200);
    }

    private StreamSocket connect(String path, String... headers) throws IOException {
        StreamSocket client = new StreamSocket(server.address().getPort(), path, headers);
        clients.add(client);
        return client;
    }
}
