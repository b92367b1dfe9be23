package dev.muster.runtime.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.crdt.Presence;
import dev.muster.runtime.Node;
import dev.muster.sharding.Overloaded;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class PresenceStreamTest {
    private static final String ANN = "[{\"key\":\"ann\",\"sessions\":[{}]}]";
    private static final AtomicInteger ROOMS = new AtomicInteger();
    private static Node node;

    private final Presence room = node.presence("room-" + ROOMS.incrementAndGet());

    @BeforeAll
    static void start() {
        node = Node.named("rooms")
                .web(
                        0,
                        (started, routes) -> routes.events(
                                "/rooms/{id}",
                                request -> ServerSentEvents.joining(
                                        started.presence(request.parameter("id")),
                                        request.query("user").orElse(""))))
                .start();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void lists_each_key_with_the_metadata_of_its_sessions() {
        Presence.Session phone = room.join("bob", Map.of("device", "phone"));
        Client ann = new Client().open(room, "ann");
        await().until(() -> ann.data().size() == 1);

        phone.update(Map.of("device", "tablet"));
        await().until(() -> ann.data().size() == 2);
        phone.close();

        await().untilAsserted(() -> assertThat(ann.data())
                .containsExactly(
                        "[{\"key\":\"ann\",\"sessions\":[{}]},{\"key\":\"bob\",\"sessions\":[{\"device\":\"phone\"}]}]",
                        "[{\"key\":\"ann\",\"sessions\":[{}]},{\"key\":\"bob\",\"sessions\":[{\"device\":\"tablet\"}]}]",
                        ANN));
    }

    @Test
    void a_burst_of_clients_shares_one_subscription_and_a_few_lists() {
        List<String> calls = new CopyOnWriteArrayList<>();
        Presence observed = beforeEachCall(calls::add);
        long startNanos = System.nanoTime();

        List<Client> clients = IntStream.range(0, 300)
                .mapToObj(i -> new Client().open(observed, "user" + i + "."))
                .toList();
        await().until(() -> clients.stream().allMatch(client -> client.hasListWith("user299.")));

        long intervals = (System.nanoTime() - startNanos) / PresenceRoom.INTERVAL.toNanos();
        assertThat(calls).containsOnlyOnce("subscribe");
        for (int i = 0; i < clients.size(); i++) {
            assertThat(clients.get(i).data()).hasSizeLessThanOrEqualTo((int) intervals + 1);
            assertThat(clients.get(i).data().get(0)).contains("user" + i + ".");
            assertThat(clients.get(i).last()).isSameAs(clients.get(0).last());
        }
        clients.forEach(client -> client.subscription.cancel());
        await().until(() -> room.list().isEmpty());
        new Client().open(observed, "ann");
        assertThat(Collections.frequency(calls, "subscribe")).isEqualTo(2);
    }

    @Test
    void a_slow_client_skips_to_the_newest_list() {
        Client slow = new Client();
        slow.initialDemand = 1;
        slow.open(room, "ann");
        Client bob = new Client().open(room, "bob");
        await().until(() -> bob.hasListWith("ann"));
        var unused = room.join("cy", Map.of());
        await().until(() -> bob.hasListWith("cy"));

        slow.subscription.request(10);

        await().untilAsserted(
                        () -> assertThat(slow.data()).containsExactly(bob.last().data()));
    }

    @Test
    void a_cancellation_during_the_join_leaves() {
        Client client = new Client();

        client.open(beforeEachCall(method -> client.subscription.cancel()), "ann");

        assertThat(room.list()).isEmpty();
    }

    @Test
    void a_client_that_throws_leaves_and_does_not_affect_the_others() {
        Client ann = new Client().open(room, "ann");
        Client broken = new Client();
        broken.throwsOnList = true;

        broken.open(room, "bob");

        await().until(() -> broken.hasListWith("bob") && ANN.equals(ann.last().data()));
        await().until(() -> room.list("bob").isEmpty());
    }

    @Test
    void a_temporary_failure_leaves_and_ends_the_stream_without_an_event() {
        Presence overloaded = beforeEachCall(method -> {
            if (method.equals("subscribe")) {
                throw new Overloaded("busy");
            }
        });

        Client client = new Client().open(overloaded, "ann");

        assertThat(client.isComplete).isTrue();
        assertThat(client.data()).isEmpty();
        assertThat(room.list()).isEmpty();
    }

    @Test
    @Tag("slow")
    void streams_end_without_a_failure_when_their_node_stops() {
        Presence stopped;
        Client early;
        try (Node other = Node.named("other").start()) {
            stopped = other.presence("room");
            early = new Client().open(stopped, "ann");
            await().until(() -> early.hasListWith("ann"));
        }
        Client late = new Client().open(stopped, "bob");

        await().until(() -> early.isComplete && late.isComplete);
        assertThat(early.data()).containsExactly(ANN);
        assertThat(late.data()).isEmpty();
    }

    @Test
    void invalid_arguments_fail_before_the_stream_opens() {
        assertThatThrownBy(() -> ServerSentEvents.joining(room, "a".repeat(1025)))
                .hasMessageContaining("at most 1024 bytes");
        assertThatThrownBy(() -> ServerSentEvents.joining(room, "ann", Map.of("bio", "a".repeat(65_500))))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> ServerSentEvents.joining(room, "ann", Map.of("bio", "\ud800")))
                .hasMessageContaining("presence metadata");
        assertThatThrownBy(() -> ServerSentEvents.joining(room, "ann", Collections.singletonMap("bio", null)))
                .hasMessage("the presence metadata [bio] must not be null");
    }

    @Test
    @Tag("slow")
    void only_an_open_response_is_present() throws Exception {
        HttpClient http = HttpClient.newHttpClient();
        HttpRequest head = request("head")
                .method("HEAD", HttpRequest.BodyPublishers.noBody())
                .build();

        assertThat(http.send(head, BodyHandlers.discarding()).statusCode()).isEqualTo(200);
        assertThat(http.send(request("").build(), BodyHandlers.ofString()).body())
                .contains("400", "key must have at least 1 byte");
        InputStream stream =
                http.send(request("ann").build(), BodyHandlers.ofInputStream()).body();
        await().untilAsserted(() ->
                assertThat(room.list()).extracting(Presence.Entry::key).containsExactly("ann"));
        stream.close();

        await().until(() -> room.list().isEmpty());
    }

    private HttpRequest.Builder request(String user) {
        return HttpRequest.newBuilder(node.webAddress().resolve("/rooms/" + room.topic() + "?user=" + user));
    }

    /** Returns the room, but passes the name of each method of {@link Presence} to the hook before calling it. */
    private Presence beforeEachCall(Consumer<String> hook) {
        return (Presence) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Presence.class}, (proxy, method, arguments) -> {
                    if (method.getDeclaringClass() == Presence.class) {
                        hook.accept(method.getName());
                    }
                    return method.invoke(room, arguments);
                });
    }

    private static final class Client implements Flow.Subscriber<ServerSentEvent> {
        final List<ServerSentEvent> events = new CopyOnWriteArrayList<>();
        long initialDemand = Long.MAX_VALUE;
        boolean throwsOnList;
        volatile Flow.Subscription subscription;
        volatile boolean isComplete;

        Client open(Presence room, String key) {
            ServerSentEvents.joining(room, key).open(null).subscribe(this);
            return this;
        }

        List<String> data() {
            return events.stream().skip(1).map(ServerSentEvent::data).toList();
        }

        boolean hasListWith(String key) {
            return data().stream().anyMatch(list -> list.contains("\"" + key + "\""));
        }

        ServerSentEvent last() {
            return events.get(events.size() - 1);
        }

        @Override
        public void onSubscribe(Flow.Subscription newSubscription) {
            subscription = newSubscription;
            subscription.request(initialDemand);
        }

        @Override
        public void onNext(ServerSentEvent event) {
            events.add(event);
            if (throwsOnList && event.data() != null) {
                throw new IllegalStateException("broken client");
            }
        }

        @Override
        public void onError(Throwable failure) {
            throw new AssertionError(failure);
        }

        @Override
        public void onComplete() {
            isComplete = true;
        }
    }
}
