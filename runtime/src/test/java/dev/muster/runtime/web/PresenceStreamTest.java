package dev.muster.runtime.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.crdt.Element;
import dev.muster.crdt.Presence;
import dev.muster.runtime.Node;
import dev.muster.sharding.Overloaded;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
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
                        (started, routes) -> routes.withPublicAccess()
                                .events(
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
    void a_key_that_has_left_stays_in_lists_and_counts_for_the_grace_period() {
        Presence.Session ann = room.join("ann", Map.of());
        Client list = new Client().open(ServerSentEvents.diffsOf(room).withGracePeriod(Duration.ofHours(1)));
        Client count = new Client().open(ServerSentEvents.countOf(room).withGracePeriod(Duration.ofHours(1)));
        await().until(() -> list.hasListWith("ann") && count.data().size() == 1);

        ann.close();
        var unused = room.join("bob", Map.of());

        await().until(() -> list.hasListWith("bob") && count.data().size() == 2);
        assertThat(list.data()).allMatch(diff -> diff.endsWith("\"left\":[]}"));
        assertThat(count.last().data()).isEqualTo("{\"keys\":2,\"sessions\":2}");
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
    void a_client_can_join_without_receiving_anything_while_another_follows_the_count() {
        Client counter = new Client().open(ServerSentEvents.countOf(room));
        await().until(() -> counter.data().size() == 1);

        Client phone = new Client().open(ServerSentEvents.presentIn(room, "ann"));
        Client laptop = new Client().open(ServerSentEvents.presentIn(room, "ann", Map.of("device", "laptop")));
        await().until(() -> counter.last().data().equals("{\"keys\":1,\"sessions\":2}"));
        phone.subscription.cancel();
        laptop.subscription.cancel();

        await().until(() -> counter.last().data().equals("{\"keys\":0,\"sessions\":0}"));
        assertThat(phone.data()).isEmpty();
    }

    @Test
    void a_diff_has_only_the_keys_that_have_changed_and_is_encoded_once() {
        List<Presence.Session> sessions = IntStream.range(0, 500)
                .mapToObj(i -> room.join("user" + i, Map.of()))
                .toList();
        Client ann = new Client().open(ServerSentEvents.diffsOf(room));
        Client bob = new Client().open(ServerSentEvents.diffsOf(room));
        await().until(() -> ann.hasListWith("user499") && bob.hasListWith("user499"));

        sessions.get(7).update(Map.of("mood", "good"));
        await().until(() -> ann.data().size() == 2);
        sessions.get(7).close();
        await().until(() -> ann.data().size() == 3 && bob.data().size() == 3);

        assertThat(ann.data().get(0)).startsWith("{\"reset\":true,\"members\":[{\"key\":\"user0\",\"sessions\":[{}]},");
        assertThat(ann.data())
                .endsWith(
                        "{\"reset\":false,\"members\":[{\"key\":\"user7\",\"sessions\":[{\"mood\":\"good\"}]}],\"left\":[]}",
                        "{\"reset\":false,\"members\":[],\"left\":[\"user7\"]}");
        assertThat(bob.last()).isSameAs(ann.last());
    }

    @Test
    void one_stream_can_join_and_follow_the_diffs() {
        Client ann = new Client().open(ServerSentEvents.joiningWithDiffs(room, "ann"));
        await().until(() -> ann.data().size() == 1);

        new Client().open(ServerSentEvents.presentIn(room, "bob"));

        await().untilAsserted(() -> assertThat(ann.data())
                .containsExactly(
                        "{\"reset\":true,\"members\":" + ANN + ",\"left\":[]}",
                        "{\"reset\":false,\"members\":" + ANN.replace("ann", "bob") + ",\"left\":[]}"));
    }

    @Test
    void handles_that_each_request_creates_anew_share_a_source() {
        Supplier<List<?>> handles = () -> List.of(
                node.maps().get("m").registerEntries(Element.strings()),
                node.maps().get("m").setEntries(Element.<Integer>text(String::valueOf, Integer::valueOf)));

        assertThat(handles.get()).isEqualTo(handles.get());
    }

    @Test
    void a_slow_client_catches_up_with_diffs_and_a_slower_one_starts_over() {
        PresenceRoom source = (PresenceRoom) new PresenceRoom.Of(room, true).newSource();
        int versions = PresenceRoom.KEPT_DIFFS + 2;

        for (int version = 1; version <= versions; version++) {
            Presence.Entry entry =
                    new Presence.Entry("user" + version, "s", node.self().node(), Map.of());
            source.accept(new Presence.Diff(List.of(new Presence.Change(entry, Presence.Cause.JOINED)), List.of()));
        }

        assertThat(source.next(2, null))
                .isEqualTo(new SharedSource.Element(
                        3,
                        new PresenceRoom.Changes(
                                false, List.of(new PresenceRoom.Member("user3", List.of(Map.of()))), List.of())));
        assertThat(source.next(1, null).version()).isEqualTo(versions);
        assertThat(((PresenceRoom.Changes) source.next(1, null).value()).members())
                .hasSize(versions);
        assertThat(source.next(versions, null)).isNull();
    }

    @Test
    void the_clients_of_a_replicated_value_share_its_events() {
        Client ann = new Client().open(ServerSentEvents.valueOf(node.registers().get("title", Element.strings())));
        Client bob = new Client().open(ServerSentEvents.valueOf(node.registers().get("title", Element.strings())));
        await().until(() -> ann.data().size() == 1);

        node.registers().get("title", Element.strings()).set("Quiz");

        await().until(() -> ann.hasListWith("Quiz") && bob.hasListWith("Quiz"));
        assertThat(ann.data()).containsExactly("null", "\"Quiz\"");
        assertThat(bob.last()).isSameAs(ann.last());
    }

    @Test
    void a_replicated_value_that_cannot_be_read_fails_its_stream() {
        node.registers().get("text", Element.strings()).set("no number");

        Client client = new Client()
                .open(ServerSentEvents.valueOf(
                        node.registers().get("text", Element.<Integer>text(String::valueOf, Integer::valueOf))));

        await().until(() -> client.isComplete);
        assertThat(client.last().name()).isEqualTo("failed");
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

        try {
            broken.open(room, "bob");
        } catch (IllegalStateException thrown) { // A list that is ready in time is delivered on this thread.
            assertThat(thrown).hasMessage("broken client");
        }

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
        List<ServerSentEvents> views;
        List<Client> followers = new ArrayList<>();
        try (Node other = Node.named("other").start()) {
            stopped = other.presence("room");
            early = new Client().open(stopped, "ann");
            await().until(() -> early.hasListWith("ann"));
            views = List.of(
                    ServerSentEvents.presentIn(stopped, "ann"),
                    ServerSentEvents.countOf(other.presence("empty")),
                    ServerSentEvents.diffsOf(other.presence("empty")),
                    ServerSentEvents.valueOf(other.counters().get("likes")));
            views.subList(1, 4).forEach(view -> followers.add(new Client().open(view)));
            await().until(() ->
                    followers.stream().allMatch(client -> client.data().size() == 1));
            followers.add(new Client().open(ServerSentEvents.presentIn(other.presence("quiet"), "ann")));
        }
        Client late = new Client().open(stopped, "bob");
        views.forEach(view -> followers.add(new Client().open(view)));

        await().until(() -> early.isComplete && late.isComplete);
        assertThat(early.data()).containsExactly(ANN);
        assertThat(late.data()).isEmpty();
        await().until(() -> followers.stream().allMatch(client -> client.isComplete));
        assertThat(followers).flatMap(client -> client.events).noneMatch(event -> "failed".equals(event.name()));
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
            return open(ServerSentEvents.joining(room, key));
        }

        Client open(ServerSentEvents source) {
            source.open(null).subscribe(this);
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
