package dev.muster.client;

import static dev.muster.client.FakeServer.DROP;
import static dev.muster.client.FakeServer.FREEZE;
import static dev.muster.client.FakeServer.chunk;
import static dev.muster.client.FakeServer.problem;
import static dev.muster.client.FakeServer.stream;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.client.Shop.Counter;
import dev.muster.entityapi.json.ProblemType;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.UnserializableMessage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("real-time")
@Tag("extended")
class WatchTest extends FakeServerFixture {
    /** Ends a chunked response properly, as a node does when it stops. */
    private static final FakeServer.Step END = chunk("");

    private static final FakeServer.Step RETRY_STREAM = FakeServer.respond(
            200,
            "text/event-stream",
            ": " + FakeServer.document(ProblemType.UNAVAILABLE.uri(), 503, "not-applied") + "\nretry: 900\n\n");

    private static final class Recorder implements Flow.Subscriber<Long> {
        final List<Long> seen = new CopyOnWriteArrayList<>();
        final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
        final CompletableFuture<Void> ended = new CompletableFuture<>();
        private final long demand;
        private final Consumer<Long> action;

        Recorder(long demand, Consumer<Long> action) {
            this.demand = demand;
            this.action = action;
        }

        @Override
        public void onSubscribe(Flow.Subscription given) {
            subscription.complete(given);
            given.request(demand);
        }

        @Override
        public void onNext(Long reply) {
            seen.add(reply);
            action.accept(reply);
        }

        @Override
        public void onError(Throwable failure) {
            ended.completeExceptionally(failure);
        }

        @Override
        public void onComplete() {
            ended.complete(null);
        }
    }

    private static Recorder watch(EntityRef<Counter> counter) {
        return watch(counter, Long.MAX_VALUE, reply -> {});
    }

    private static Recorder watch(EntityRef<Counter> counter, long demand, Consumer<Long> action) {
        Recorder recorder = new Recorder(demand, action);
        counter.watch(new Counter.Get()).subscribe(recorder);
        return recorder;
    }

    @Test
    void a_watch_moves_to_another_url_and_does_not_repeat_an_equal_reply() throws Exception {
        FakeServer first = server(stream("data: 1\n\n"));
        FakeServer second = server(stream("data: \"1\"\n\n").then(END), stream("data: 2\n\n"));
        Recorder recorder = watch(counter(first.url(), second.url()));
        waitUntil(() -> recorder.seen.size() == 1);

        first.close();

        waitUntil(() -> recorder.seen.contains(2L));
        assertThat(recorder.seen).containsExactly(1L, 2L);
    }

    @Test
    void a_silent_stream_is_replaced() throws Exception {
        FakeServer server = server(stream("data: 1\n\n"), stream("data: 2\n\n"));

        Recorder recorder = watch(counter(builder(server.url()).watchIdleTimeout(Duration.ofMillis(200))));

        waitUntil(() -> recorder.seen.contains(2L));
    }

    @Test
    void a_node_that_never_responds_is_left() throws Exception {
        MusterClient.Builder builder =
                builder(server(FREEZE).url(), server(stream("data: 1\n\n")).url());

        Recorder recorder = watch(counter(builder.attemptTimeout(Duration.ofMillis(200))));

        waitUntil(() -> recorder.seen.contains(1L));
    }

    @Test
    void a_subscriber_without_demand_skips_to_the_newest_reply() throws Exception {
        FakeServer server = server(stream("data: 1\n\n"), FREEZE);
        Recorder recorder = watch(counter(server.url()), 1, reply -> {});
        waitUntil(() -> recorder.seen.size() == 1);
        server.push(chunk("data: 2\n\ndata: 3\n\n").then(END));
        waitUntil(() -> server.received().size() == 2);

        recorder.subscription.get().request(5);

        waitUntil(() -> recorder.seen.size() > 1);
        assertThat(recorder.seen).containsExactly(1L, 3L);
    }

    @Test
    void a_subscriber_that_throws_is_disconnected() throws Exception {
        FakeServer server = server(stream("data: 1\n\n"));

        Recorder recorder = watch(counter(server.url()), 9, reply -> {
            throw new AssertionError("on purpose");
        });

        waitUntil(() -> recorder.seen.size() == 1 && server.openConnections() == 0);
    }

    @Test
    void a_subscriber_that_blocks_delays_only_itself() throws Exception {
        EntityRef<Counter> counter = counter(server(stream("data: 1\n\n")).url());
        CompletableFuture<Boolean> release = new CompletableFuture<>();
        Recorder blocked = watch(counter, 9, reply -> release.join());
        waitUntil(() -> blocked.seen.size() == 1);

        Recorder other = watch(counter);

        waitUntil(() -> other.seen.size() == 1);
        release.complete(true);
    }

    @Test
    void a_failed_event_ends_the_watch_with_its_problem() throws Exception {
        String rejected = FakeServer.document(ProblemType.REJECTED.uri(), 409, "not-applied");

        Recorder recorder = watch(counter(server(stream("data: 1\n\nevent: failed\ndata: " + rejected + "\n\n"))
                .url()));

        assertThat(failureOf(recorder.ended))
                .isInstanceOf(RequestRejected.class)
                .hasMessage("why");
    }

    @ParameterizedTest
    @EnumSource(names = {"UNAUTHENTICATED", "NOT_EXPOSED"})
    void a_refusal_ends_the_watch(ProblemType type) throws Exception {
        MusterClient.Builder builder = builder(server(problem(type)).url()).askTimeout(Duration.ofMillis(100));

        assertThat(failureOf(watch(counter(builder)).ended)).isInstanceOf(CallRefused.class);
    }

    @Test
    void a_wrong_path_on_a_gateway_ends_a_new_watch() throws Exception {
        MusterClient.Builder builder = builder(server(page(404)).url()).askTimeout(Duration.ofMillis(100));

        assertThat(failureOf(watch(counter(builder)).ended)).isInstanceOf(CallRefused.class);
    }

    @Test
    void a_watch_waits_for_a_node_behind_the_same_url_that_exposes_its_query() throws Exception {
        FakeServer server = server(problem(ProblemType.NOT_EXPOSED), stream("data: 1\n\n"));

        Recorder recorder = watch(counter(server.url()));

        waitUntil(() -> recorder.seen.contains(1L));
    }

    static Stream<Named<FakeServer.Step>> temporaryConditions() {
        String timeout = FakeServer.document(ProblemType.TIMEOUT.uri(), 504, "unknown");
        return Stream.concat(
                Stream.of(200, 302, 307, 404, 408, 429, 502, 503, 504)
                        .map(status -> Named.of("a gateway's " + status, page(status))),
                Stream.of(
                        Named.of("a stream for browsers to retry", RETRY_STREAM),
                        Named.of("a truncated event", stream("data: 7").then(DROP)),
                        Named.of("a starting node", problem(ProblemType.UNAVAILABLE)),
                        Named.of("a later release's 507", problem("urn:muster:problem:new", 507, "not-applied")),
                        Named.of("a timeout as an event", stream("event: failed\ndata: " + timeout + "\n\n"))));
    }

    @ParameterizedTest
    @MethodSource("temporaryConditions")
    void a_watch_outlasts(FakeServer.Step condition) throws Exception {
        FakeServer leaving = server(stream("data: 1\n\n").then(END), condition);
        FakeServer returning = server(condition, condition, stream("data: 2\n\n"));

        Recorder recorder =
                watch(counter(builder(leaving.url(), returning.url()).askTimeout(Duration.ofMillis(1))));

        waitUntil(() -> recorder.seen.contains(2L) || recorder.ended.isDone());
        assertThat(recorder.seen).containsExactly(1L, 2L);
    }

    @Test
    void a_watch_backs_off_between_streams_that_refuse_it() throws Exception {
        FakeServer server = server(RETRY_STREAM);
        long startNanos = System.nanoTime();

        watch(counter(server.url()));

        waitUntil(() -> server.received().size() >= 5);
        assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isGreaterThan(Duration.ofMillis(350));
    }

    private static FakeServer.Step page(int status) {
        return FakeServer.respond(status, "text/html", "<h1>Back soon</h1>");
    }

    @Test
    void a_watch_reconnects_after_an_internal_error() throws Exception {
        Recorder recorder = watch(counter(server(problem(ProblemType.INTERNAL_ERROR), stream("data: 1\n\n"))
                .url()));

        waitUntil(() -> recorder.seen.contains(1L));
        assertThat(recorder.ended).isNotDone();
    }

    @Test
    void a_reply_above_the_limit_ends_the_watch() throws Exception {
        Recorder recorder =
                watch(counter(builder(server(stream("data: 123456\n\n")).url()).maxResponseBytes(5)));

        assertThat(failureOf(recorder.ended)).isInstanceOf(UnserializableMessage.class);
    }

    @Test
    void each_connection_gets_fresh_headers_even_after_the_supplier_failed() throws Exception {
        FakeServer server = server(stream("").then(DROP), stream(""));
        AtomicInteger calls = new AtomicInteger();

        watch(counter(builder(server.url()).headers(() -> {
            if (calls.incrementAndGet() == 2) {
                throw new IllegalStateException("no token");
            }
            return Map.of("X-Token", calls.toString());
        })));

        waitUntil(() -> server.received().size() == 2);
        assertThat(server.received().get(1).headers()).containsEntry("X-Token", "3");
    }

    @Test
    void a_demand_of_zero_is_an_error() throws Exception {
        assertThat(failureOf(watch(counter(refusingUrl()), 0, reply -> {}).ended))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void close_ends_a_watch_and_its_connection() throws Exception {
        FakeServer server = server(stream("data: 1\n\n"));
        MusterClient client = builder(server.url()).build();
        Recorder recorder = watch(client.entity(Counter.class, "c"));
        waitUntil(() -> recorder.seen.size() == 1);

        client.close();

        assertThat(failureOf(recorder.ended)).isInstanceOf(NotOwner.class);
        waitUntil(() -> server.openConnections() == 0);
    }
}
