package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.crdt.Level;
import dev.muster.entities.foundation.observation.Observers;
import dev.muster.membership.Member;
import dev.muster.runtime.health.Readiness;
import dev.muster.runtime.web.WebResponse;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Makes application code misbehave in each place where a node calls it. All rows share one node and leave their code
 * in place, so the last test joins and closes a node in which all of it is still throwing or stuck.
 */
@Tag("real-time")
@Tag("extended")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@SuppressWarnings({"FutureReturnValueIgnored", "CheckReturnValue"}) // The rows observe the code, and not its results.
class ApplicationCodeTest {
    private static final Duration PATIENCE = Duration.ofSeconds(45);
    private static final String HEALTHY = "healthy";

    /** More than the threads of any small pool, such as Pekko's for blocking I/O. */
    private static final int MANY = 20;

    /** The code of the places that are fixed at the node's start, by the entity id or path that selects it. */
    private static final Map<String, Runnable> CODE = new ConcurrentHashMap<>();

    private static final CompletableFuture<Void> END_OF_TESTS = new CompletableFuture<>();
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @TempDir
    private static Path data;

    private static Node node;

    enum Behavior {
        THROWS_CHECKED,
        THROWS_ERROR,
        THROWS_UNPRINTABLE,
        BLOCKS,
        NEVER_RETURNS;

        String key() {
            return toName(this);
        }

        void perform(CompletableFuture<Void> release) {
            switch (this) {
                case THROWS_CHECKED -> sneak(new IOException("planted"));
                case THROWS_ERROR -> throw new NoClassDefFoundError("planted");
                case THROWS_UNPRINTABLE -> throw new Unprintable();
                case BLOCKS -> release.join();
                case NEVER_RETURNS -> END_OF_TESTS.join();
            }
        }
    }

    /** Each place registers code under a name, and makes the node call it. */
    @SuppressWarnings("ImmutableEnumChecker") // The functions have no state.
    enum Place {
        MEMBERSHIP_LISTENER((name, code) -> repeat(() -> node.membership().subscribe(event -> code.run()))),
        TIMELINE_SUBSCRIBER((name, code) -> {
            node.timeline().subscribe(event -> code.run());
            node.timeline().record("test", name);
        }),
        DATA_SUBSCRIBER((name, code) -> repeat(() -> node.flags().get(name).subscribe(value -> code.run()))),
        PRESENCE_SUBSCRIBER((name, code) -> {
            repeat(() -> node.presence("room").subscribe(diff -> code.run()));
            node.presence("room").join(name, Map.of());
        }),
        READINESS_CHECK((name, code) -> {
            node.readiness().require(name, () -> {
                code.run();
                return Optional.empty();
            });
            node.readiness().faults();
        }),
        LEADER((name, code) -> node.lead(name, term -> {
            code.run();
            return () -> {};
        })),
        WATCH_SUBSCRIBER((name, code) ->
                repeat(() -> tally("watched").watch(new Tally.Get()).forEach(count -> code.run()))),
        EVENT_SUBSCRIBER((name, code) -> {
            node.eventsOf(Tally.class, name).after(0).forEach(update -> code.run());
            tally(name).tell(new Tally.Add());
        }),
        FLUSH_CALLBACK((name, code) -> {
            node.flags().get(name).enable();
            node.flush(Level.ALL, PATIENCE).thenRun(code);
        }),
        TIMEOUT_CALLBACK((name, code) -> {
            CompletableFuture<Void> timedOut = new CompletableFuture<>();
            CODE.put(name + "-handler", timedOut::join);
            repeat(() -> tally(name)
                    .ask(new Tally.Get(), Duration.ofMillis(100))
                    .whenComplete((count, failure) -> {
                        timedOut.complete(null);
                        if (failure != null) {
                            code.run();
                        }
                    }));
        }),
        REPLY_CALLBACK((name, code) -> tally(name).ask(new Tally.Get()).thenRun(code)),
        METRIC_RECORDER((name, code) -> {
            Observers.of(node.system()).addRecorder((step, result, nanos, bytes, weight) -> {
                if (step.entityId().equals(name)) {
                    code.run();
                }
            });
            tally(name).ask(new Tally.Get());
        }),
        ROUTE((name, code) -> send(node.webAddress(), "/route/", name, code)),
        ACCESS_CHECK((name, code) -> send(node.webAddress(), "/checked/", name, code)),
        API_HOOK((name, code) -> {
            CODE.put(name, code);
            post(node.apiAddress().resolve("/entities/Tally/" + name + "/Get"));
        }),
        VIEW_FUNCTION((name, code) -> write(name + "-view", name, code)),
        CONSUMER_FUNCTION((name, code) -> write(name + "-consumer", name, code));

        private final BiConsumer<String, Runnable> install;

        Place(BiConsumer<String, Runnable> install) {
            this.install = install;
        }

        /** Such code holds up its entity as a handler does, which {@link StuckHandlerLeaveTest} covers. */
        boolean runsOnEntityThread() {
            return this == REPLY_CALLBACK || this == METRIC_RECORDER;
        }

        /** Uses a thread of its own, because a completed future runs a callback on the thread that attaches it. */
        void call(String key, String suffix, Runnable code) {
            Thread caller = new Thread(() -> install.accept(key + "-" + toName(this) + suffix, code));
            caller.setDaemon(true);
            caller.start();
        }
    }

    static final class Tally extends EventSourcedEntity<Tally, Integer, Tally.Added> {
        record Add() implements Request<Tally, Void> {}

        record Get() implements Request<Tally, Integer> {}

        record Added() {}

        Tally() {
            super(0);
            on(Add.class, add -> persist(new Added()).thenDone());
            on(Get.class, get -> {
                runCode(id() + "-handler");
                return reply(state());
            });
        }

        @Override
        protected Integer apply(Integer count, Added event) {
            return count + 1;
        }
    }

    record Row(int count) {}

    @SuppressWarnings("serial") // Never serialized.
    private static final class Unprintable extends RuntimeException {
        @Override
        public String getMessage() {
            throw new AssertionError("planted");
        }
    }

    @BeforeAll
    static void start() {
        node = builder()
                .web(0, routes -> {
                    routes.withPublicAccess().post("/route/{name}", request -> {
                        runCode(request.parameter("name"));
                        return WebResponse.noContent();
                    });
                    routes.withAccessCheck(request -> runCode(request.parameter("name")))
                            .post("/checked/{name}", request -> WebResponse.noContent());
                })
                .api(0, api -> api.expose(Tally.class, Tally.Get.class).authorize(call -> runCode(call.id())))
                .start();
    }

    @AfterAll
    static void stop() {
        END_OF_TESTS.complete(null);
        node.close();
    }

    static Stream<Arguments> placesAndBehaviors() {
        return Arrays.stream(Place.values())
                .flatMap(place -> Arrays.stream(Behavior.values())
                        .filter(behavior -> behavior != Behavior.NEVER_RETURNS || !place.runsOnEntityThread())
                        .map(behavior -> Arguments.of(place, behavior)));
    }

    @ParameterizedTest
    @MethodSource("placesAndBehaviors")
    @Order(1)
    void other_code_in_the_same_place_is_still_called(Place place, Behavior behavior) {
        CompletableFuture<Void> entered = new CompletableFuture<>();
        CompletableFuture<Void> release = new CompletableFuture<>();
        CompletableFuture<Void> otherCalled = new CompletableFuture<>();

        try {
            place.call(behavior.key(), "", () -> {
                entered.complete(null);
                behavior.perform(release);
            });
            assertThat(entered).succeedsWithin(PATIENCE);
            place.call(HEALTHY, "-" + behavior.key(), () -> otherCalled.complete(null));

            assertThat(otherCalled).succeedsWithin(PATIENCE);
            assertThat(tally("bystander").ask(new Tally.Add())).succeedsWithin(PATIENCE);
        } finally {
            release.complete(null);
        }
    }

    @Test
    @Order(2)
    void only_the_faulty_checks_fail() {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(node.readiness().faults())
                        .extracting(Readiness.Fault::check)
                        .containsExactlyInAnyOrder(
                                "throws-checked-readiness-check",
                                "throws-error-readiness-check",
                                "throws-unprintable-readiness-check",
                                "never-returns-readiness-check"));
        assertThat(node.readiness().faults())
                .filteredOn(fault -> fault.check().startsWith("throws"))
                .extracting(Readiness.Fault::detail)
                .containsOnly("the check has thrown an exception; see the node's log");
    }

    @Test
    @Order(3)
    void the_node_admits_a_member_and_then_leaves_and_closes() {
        CODE.clear(); // The views and consumers move to the other node.
        try (Node other = builder().seeds(node.self().node().address()).start()) {
            await().atMost(PATIENCE).until(() -> node.membership().members().size() == 2);
            assertThat(node.readiness().faults())
                    .extracting(Readiness.Fault::check)
                    .doesNotContain("lease");

            // Code that never returns may use up the stop's budget of 50 s.
            assertThat(CompletableFuture.runAsync(node::close, task -> new Thread(task).start()))
                    .succeedsWithin(PATIENCE.plusSeconds(50));

            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(other.membership().members())
                            .extracting(Member::node)
                            .containsExactly(other.self().node()));
            assertThat(other.entity(Tally.class, "bystander").await(new Tally.Get()))
                    .isEqualTo(Math.toIntExact(placesAndBehaviors().count()));
        }
    }

    /** Each behavior has a view and a consumer, which run the code of the entities whose ids start with its key. */
    private static Node.Builder builder() {
        Node.Builder builder = Node.named("shop")
                .host("127.0.0.1")
                .port(0)
                .data(data)
                .shards(4)
                .coordination()
                // A stop waits this long for the leader that never returns.
                .settings(Map.of("pekko.coordinated-shutdown.phases.service-stop.timeout", "1 s"))
                .entity(Tally.class, Tally::new);
        Stream.concat(Stream.of(HEALTHY), Arrays.stream(Behavior.values()).map(Behavior::key))
                .forEach(key -> builder.view(View.ofEvents(key, Tally.class, Row.class, (id, count) -> {
                            runCode(id.startsWith(key) ? id + "-view" : "");
                            return Optional.of(new Row(count));
                        }))
                        .consumer(
                                key,
                                Tally.class,
                                (event, sender) -> runCode(
                                        event.entityId().startsWith(key) ? event.entityId() + "-consumer" : "")));
        return builder;
    }

    private static boolean runCode(String name) {
        CODE.getOrDefault(name, () -> {}).run();
        return true;
    }

    private static EntityRef<Tally> tally(String id) {
        return node.entity(Tally.class, id);
    }

    private static void write(String codeName, String id, Runnable code) {
        CODE.put(codeName, code);
        tally(id).tell(new Tally.Add());
    }

    private static void send(URI server, String path, String name, Runnable code) {
        CODE.put(name, code);
        post(server.resolve(path + name));
    }

    private static void post(URI address) {
        HTTP.sendAsync(
                HttpRequest.newBuilder(address)
                        .header("Content-Type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString("{}"))
                        .build(),
                HttpResponse.BodyHandlers.discarding());
    }

    private static void repeat(Runnable action) {
        IntStream.range(0, MANY).forEach(copy -> action.run());
    }

    private static String toName(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    @SuppressWarnings("unchecked") // Throws a checked exception undeclared, as Kotlin code can.
    private static <T extends Throwable> void sneak(Throwable failure) throws T {
        throw (T) failure;
    }
}
