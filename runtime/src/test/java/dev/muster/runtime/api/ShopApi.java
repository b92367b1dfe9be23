package dev.muster.runtime.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.entityapi.json.ProblemType;
import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.Waiting;
import dev.muster.sharding.Wire;
import dev.muster.sharding.Workflow;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Period;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** A node for tests of the handler, on which each test can open an API with its own rules. */
final class ShopApi implements AutoCloseable {
    static final Duration PATIENCE = Duration.ofMinutes(1);
    static final ProtocolTable PROTOCOL = ProtocolTable.of(
            List.of(EntityType.of(Till.class, Till::new), EntityType.of(Purchase.class, Purchase::new)));

    private static final ObjectMapper MAPPER = new ObjectMapper();

    final Node node;

    private final List<ApiDispatcher> dispatchers = new ArrayList<>();

    static final class Till extends DurableEntity<Till, Long> {
        static final List<String> ACTIVATIONS = new CopyOnWriteArrayList<>();
        static final Set<String> PASSIVATED = ConcurrentHashMap.newKeySet();

        @Wire(version = 2)
        record Add(long cents) implements Request<Till, Long> {}

        @Wire("Add")
        record AddEuros(int euros) {}

        record Get() implements Request<Till, Long> {}

        record GetBelow(long limit) implements Request<Till, Long> {}

        record Echo(List<Double> numbers, Optional<Map<String, Period>> periods) implements Request<Till, String> {}

        record Crash() implements Request<Till, Void> {}

        record AddAndGarble() implements Request<Till, Garbled> {}

        record Garbled(String text) {
            @Override
            public String text() {
                if (text.isEmpty()) {
                    throw new AssertionError("secret");
                }
                return text;
            }
        }

        record Hold() implements Request<Till, Void> {}

        record Release() implements Request<Till, Integer> {}

        record CountHeld() implements Request<Till, Integer> {}

        record Erase() implements Request<Till, Void> {}

        record GetContext() implements Request<Till, String> {}

        private final Waiting<Void> held = new Waiting<>();

        Till() {
            super(0L);
            on(Add.class, add -> save(state() + add.cents()).thenReply(total -> total));
            upcastRequest(AddEuros.class, Add.class, old -> {
                if (old.euros() < 0) {
                    throw new IllegalArgumentException("euros must not be negative");
                }
                return new Add(100L * old.euros());
            });
            on(Get.class, get -> reply(state()));
            on(GetContext.class, get -> reply(RequestContext.current().toString()));
            on(
                    GetBelow.class,
                    get -> state() < get.limit() ? reply(state()) : rejectWithCode("too-full", "the till is too full"));
            on(Echo.class, echo -> reply(id()));
            on(Crash.class, crash -> {
                throw new IllegalStateException("secret");
            });
            on(AddAndGarble.class, add -> save(state() + 1).thenReply(total -> new Garbled("")));
            on(Hold.class, hold -> replyLater(held));
            on(CountHeld.class, count -> reply(held.size()));
            on(Release.class, release -> {
                int count = held.size();
                held.replyAll(null);
                return reply(count);
            });
            on(Erase.class, erase -> forget().thenDone());
        }

        @Override
        protected void onActivate() {
            ACTIVATIONS.add(id());
        }

        @Override
        protected void onPassivate() {
            PASSIVATED.add(id());
        }
    }

    static final class Purchase extends Workflow<Purchase, Purchase.Plan> {
        static final long BROKEN_CENTS = 4711;

        record Plan(long cents) {}

        record Approve(String by) implements Request<Purchase, Void> {}

        Purchase() {
            waitFor("approval", Approve.class);
            step("check", plan -> {
                if (plan.cents() == BROKEN_CENTS) {
                    throw new IllegalStateException("secret");
                }
                return nothing();
            });
        }
    }

    ShopApi(Path data, Duration passivateAfter) {
        EntitySettings patient = EntitySettings.defaults().withAskTimeout(PATIENCE);
        node = Node.named("shop-api")
                .port(0)
                .profile(Profile.LOCAL)
                .data(data)
                .entity(Till.class, Till::new, patient.withPassivateAfter(passivateAfter))
                .entity(Purchase.class, Purchase::new, patient)
                .api(ShopApi::expose)
                .start();
    }

    static void expose(Api api) {
        api.expose(
                        Till.class,
                        Till.Add.class,
                        Till.Echo.class,
                        Till.Crash.class,
                        Till.AddAndGarble.class,
                        Till.Hold.class,
                        Till.Erase.class)
                .exposeQueries(Till.class, Till.Get.class, Till.GetBelow.class)
                .exposeWorkflow(Purchase.class, Purchase.Approve.class);
    }

    ApiHandler handler() {
        return node.apiHandler().orElseThrow();
    }

    Config configWith(String settings) {
        return ConfigFactory.parseString(settings)
                .withFallback(node.system().settings().config());
    }

    /** Creates another API on the node, which is not open yet. */
    ApiDispatcher create(String settings, Duration hookTimeout, Consumer<Api> rules) {
        ApiDispatcher dispatcher = new ApiDispatcher(
                node,
                ApiDefinition.create(
                        List.of(ShopApi::expose, rules, ShopApi::letWatchesContinue), configWith(settings), PROTOCOL),
                hookTimeout);
        dispatchers.add(dispatcher);
        return dispatcher;
    }

    private static void letWatchesContinue(Api api) {
        if (api.accessPolicy().hasHooks() && api.accessPolicy().watchCheck() == null) {
            api.checkWatches(call -> true);
        }
    }

    ApiHandler open(String settings, Consumer<Api> rules) {
        ApiDispatcher dispatcher = create(settings, PATIENCE, rules);
        dispatcher.open();
        return dispatcher.handler();
    }

    long balanceOf(String id) {
        return node.entity(Till.class, id).await(new Till.Get());
    }

    /** Creates a loopback caller that sends JSON; the headers are alternating names and values. */
    static Caller caller(String... headers) {
        Map<String, List<String>> values = new LinkedHashMap<>(Map.of("Content-Type", List.of("application/json")));
        for (int index = 0; index < headers.length; index += 2) {
            values.put(headers[index], List.of(headers[index + 1]));
        }
        return Caller.of(InetAddress.getLoopbackAddress(), values);
    }

    static CompletableFuture<ApiResponse> send(ApiHandler handler, ApiRequest request) {
        return handler.handle(request).toCompletableFuture().orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    }

    /** Creates a POST to a path below {@code /entities}, with single quotes in place of double quotes. */
    static ApiRequest request(String path, String body, String... headers) {
        return new ApiRequest(
                "POST",
                "/entities/" + path,
                "",
                caller(headers),
                body.replace('\'', '"').getBytes(UTF_8));
    }

    static ApiResponse post(ApiHandler handler, String path, String body, String... headers) {
        return send(handler, request(path, body, headers)).join();
    }

    static JsonNode bodyOf(ApiResponse response) {
        try {
            return MAPPER.readTree(response.body());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Checks a problem document, and returns its detail. */
    static String assertProblem(ApiResponse response, ProblemType type) {
        JsonNode problem = bodyOf(response);
        assertThat(problem.path("type").asText()).as(problem.toString()).isEqualTo(type.uri());
        assertThat(response.status()).isEqualTo(problem.path("status").asInt()).isEqualTo(type.status());
        assertThat(problem.path("outcome").asText()).isEqualTo(type.outcome());
        assertThat(response.headers()).containsEntry("Content-Type", "application/problem+json");
        assertThat(problem.toString()).doesNotContain("secret", "Exception", "dev.muster", "127.0.0.1");
        return problem.path("detail").asText();
    }

    @Override
    public void close() {
        dispatchers.forEach(ApiDispatcher::close);
        node.close();
    }
}
