package dev.muster.runtime.api;

import static dev.muster.runtime.api.ShopApi.PATIENCE;
import static dev.muster.runtime.api.ShopApi.assertProblem;
import static dev.muster.runtime.api.ShopApi.bodyOf;
import static dev.muster.runtime.api.ShopApi.caller;
import static dev.muster.runtime.api.ShopApi.post;
import static dev.muster.runtime.api.ShopApi.request;
import static dev.muster.runtime.api.ShopApi.send;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entities.foundation.observation.EntityStep;
import dev.muster.entities.foundation.observation.Observers;
import dev.muster.entities.foundation.observation.Tracer;
import dev.muster.entityapi.json.ProblemType;
import dev.muster.runtime.api.ShopApi.Purchase;
import dev.muster.runtime.api.ShopApi.Till;
import dev.muster.runtime.web.Json;
import dev.muster.runtime.web.ServerSentEvent;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.WorkflowStatus;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Calls that reach an entity, and the limits on them. */
@Tag("real-time")
@Tag("extended")
class ApiCallsTest {
    private static ShopApi shop;
    private static ApiHandler api;

    @BeforeAll
    static void start(@TempDir Path data) {
        shop = new ShopApi(data, Duration.ofSeconds(1));
        api = shop.handler();
    }

    @AfterAll
    static void stop() {
        shop.close();
    }

    @Test
    void a_rejection_has_the_reason_of_the_entity() {
        assertThat(assertProblem(post(api, "Till/a/GetBelow", "{'limit':0}"), ProblemType.REJECTED))
                .isEqualTo("the till is too full");
    }

    @Test
    void a_rejection_has_its_code_and_the_mapped_status_also_when_its_stored_reply_is_repeated() {
        ApiHandler mapped = shop.open("", rules -> rules.rejectionStatus("too-full", 404));

        for (int attempt = 0; attempt < 2; attempt++) {
            ApiResponse response = post(mapped, "Till/coded/GetBelow", "{'limit':0}", "Idempotency-Key", "k");

            assertThat(response.status()).isEqualTo(404);
            assertThat(ShopApi.bodyOf(response).toString())
                    .contains(ProblemType.REJECTED.uri(), "\"status\":404", "\"code\":\"too-full\"");
        }
    }

    @Test
    void only_the_hook_gives_a_request_its_context() {
        Consumer<Api> exposed = rules -> rules.expose(ShopApi.Till.class, ShopApi.Till.GetContext.class);
        ApiHandler plain = shop.open("", exposed);
        ApiHandler hooked = shop.open(
                "",
                exposed.andThen(rules -> rules.authenticate(caller -> caller.header("Token"))
                        .requestContext(caller ->
                                RequestContext.of("user", caller.principal().orElseThrow()))));

        assertThat(bodyOf(post(plain, "Till/who/GetContext", "", "baggage", "user=eve", "user", "eve"))
                        .asText())
                .isEqualTo("{}");
        assertThat(bodyOf(post(hooked, "Till/who/GetContext", "", "Token", "ann"))
                        .asText())
                .isEqualTo("{user=ann}");
        assertThat(bodyOf(post(hooked, "Till/who/GetContext", "", "Token", "bob", "Idempotency-Key", "k"))
                        .asText())
                .isEqualTo("{user=bob}");
        assertThat(bodyOf(post(hooked, "Till/who/GetContext", "", "Token", "x".repeat(600)))
                        .path("outcome")
                        .asText())
                .isEqualTo("not-applied");
    }

    @Test
    void a_wait_for_a_workflow_that_times_out_had_no_effect() {
        post(api, "Purchase/patient/Start", "{'cents':1}");

        ApiResponse response = post(
                api, "Purchase/patient/AwaitEnd", "", "Muster-Timeout-Ms", "50", "Accept", "application/problem+json");

        assertThat(response.status()).isEqualTo(504);
        assertThat(ShopApi.bodyOf(response).toString()).contains("not-applied").doesNotContain("taken effect");
    }

    @Test
    void a_handler_that_throws_has_an_unknown_outcome() {
        assertProblem(post(api, "Till/crash/Crash", ""), ProblemType.ENTITY_FAILED);
    }

    @Test
    void a_broken_reply_after_a_write_has_an_unknown_outcome() {
        ApiResponse response = post(api, "Till/garble/AddAndGarble", "");

        assertProblem(response, ProblemType.UNSERIALIZABLE);
        assertThat(shop.balanceOf("garble")).isEqualTo(1);
    }

    @Test
    void a_timeout_has_an_unknown_outcome() {
        post(api, "Till/slow/Get", ""); // A request that is still waiting for its shard is known not to have run.

        assertProblem(post(api, "Till/slow/Hold", "", "Muster-Timeout-Ms", "20"), ProblemType.TIMEOUT);
    }

    @Test
    void an_id_may_have_any_characters() {
        for (String id : List.of("a/b", "..", "watch", "a+b c%", "é😀\n\0", "x".repeat(1024))) {
            String escaped = URLEncoder.encode(id, UTF_8).replace("+", "%20").replace("%2B", "+");

            assertThat(bodyOf(post(api, "Till/" + escaped + "/Echo", "{'numbers':[]}"))
                            .asText())
                    .isEqualTo(id);
        }
    }

    @Test
    void refuses_an_id_that_is_empty_too_long_or_not_unicode() {
        for (String id : List.of("", "x".repeat(1025), "%", "%ff", "%ED%A0%80", "\uD800")) {
            assertProblem(post(api, "Till/" + id + "/Get", ""), ProblemType.INVALID_REQUEST);
        }
    }

    @Test
    void refuses_another_method_or_media_type() {
        ApiResponse get = send(api, new ApiRequest("GET", "/entities/Till/a/Get", "", caller(), new byte[0]))
                .join();

        assertProblem(get, ProblemType.METHOD_NOT_ALLOWED);
        assertThat(get.headers()).containsEntry("Allow", "POST");
        assertProblem(post(api, "Till/a/Get", "{}", "Content-Type", "text/plain"), ProblemType.UNSUPPORTED_MEDIA_TYPE);
        assertProblem(post(api, "Till/a/Get", "{}", "Content-Encoding", "gzip"), ProblemType.UNSUPPORTED_MEDIA_TYPE);
    }

    @Test
    void refuses_a_request_that_is_not_listed() {
        assertProblem(post(api, "Till/a/Release", ""), ProblemType.NOT_EXPOSED);
    }

    @Test
    void refuses_invalid_input_with_the_path_of_the_field() {
        ApiResponse response = post(api, "Till/a/Add@2", "{'cents':1.5}");

        assertProblem(response, ProblemType.INVALID_REQUEST);
        assertThat(bodyOf(response).path("field").asText()).isEqualTo("cents");
    }

    @Test
    void serves_a_legacy_version_through_its_upcast() {
        assertThat(bodyOf(post(api, "Till/legacy/Add", "{'euros':2}")).asLong()).isEqualTo(200);
        assertThat(bodyOf(post(api, "Till/legacy/Add@2", "{'cents':2}")).asLong())
                .isEqualTo(202);
        assertThat(assertProblem(post(api, "Till/legacy/Add", "{'euros':-1}"), ProblemType.INVALID_REQUEST))
                .endsWith("euros must not be negative");
    }

    @Test
    void state_survives_passivation_but_not_erasure() {
        post(api, "Till/idle/Add@2", "{'cents':5}");
        await().atMost(PATIENCE).until(() -> Till.PASSIVATED.contains("idle"));
        assertThat(bodyOf(post(api, "Till/idle/Get", "")).asLong()).isEqualTo(5);

        assertThat(post(api, "Till/idle/Erase", "").status()).isEqualTo(204);

        assertThat(bodyOf(post(api, "Till/idle/Get", "")).toString()).isEqualTo("0");
    }

    @Test
    void a_run_responds_with_the_final_plan_only_if_the_result_is_exposed() {
        ApiHandler withResult = shop.open("", rules -> rules.exposeResult(ShopApi.Purchase.class));
        CompletableFuture<ApiResponse> run = send(api, request("Purchase/run/Run", "{'cents':5}"));
        await().atMost(PATIENCE)
                .until(() -> post(api, "Purchase/run/Approve", "{'by':'ann'}").status() == 204);

        assertThat(run.join().status()).isEqualTo(204);
        assertThat(bodyOf(post(withResult, "Purchase/run/Run", "{'cents':5}"))).hasToString("{\"cents\":5}");
    }

    @Test
    void the_hook_that_checks_the_plan_of_a_start_also_checks_that_of_a_run() {
        ApiHandler guarded =
                shop.open("", rules -> rules.authorize(call -> !(call.request() instanceof ShopApi.Purchase.Plan)));

        assertProblem(post(guarded, "Purchase/guarded/Run", "{'cents':5}"), ProblemType.FORBIDDEN);
    }

    @Test
    void a_wait_for_an_unknown_workflow_is_not_found() {
        // On a busy machine, the rejection can arrive after the timeout.
        ApiResponse response = await().atMost(PATIENCE)
                .until(
                        () -> post(api, "Purchase/mistyped/AwaitEnd", "", "Muster-Timeout-Ms", "2000"),
                        reply -> reply.status() != 504);

        assertThat(response.status()).isEqualTo(404);
        assertThat(bodyOf(response).path("code").asText()).isEqualTo("unknown-workflow");
    }

    @Test
    void a_wait_with_a_key_for_an_unknown_workflow_is_a_timeout_that_clients_retry() {
        ApiResponse response =
                post(api, "Purchase/later/AwaitEnd", "", "Muster-Timeout-Ms", "2000", "Idempotency-Key", "k");

        assertProblem(response, ProblemType.TIMEOUT);
        assertThat(bodyOf(response).path("code").asText()).isEqualTo("unknown-workflow");
    }

    @Test
    void a_workflow_is_started_signaled_watched_and_awaited() {
        assertThat(post(api, "Purchase/p/Start", "{'cents':5}").status()).isEqualTo(200);
        List<String> events = watch("Purchase/p/GetStatus", "");
        CompletableFuture<ApiResponse> end = send(api, request("Purchase/p/AwaitEnd", ""));
        assertThat(bodyOf(post(api, "Purchase/p/GetStatus", "")).path("step").asText())
                .isEqualTo("approval");

        assertThat(post(api, "Purchase/p/Approve", "{'by':'ann'}").status()).isEqualTo(204);

        assertThat(bodyOf(end.join()).path("phase").asText()).isEqualTo("DONE");
        await().atMost(PATIENCE).until(() -> events.stream().anyMatch(event -> event.contains("\"DONE\"")));
    }

    @Test
    void the_rejection_of_a_workflow_omits_its_status() {
        post(api, "Purchase/twice/Start", "{'cents':5}");
        post(api, "Purchase/twice/Approve", "{'by':'ann'}");

        assertThat(assertProblem(post(api, "Purchase/twice/Approve", "{'by':'bob'}"), ProblemType.REJECTED))
                .doesNotContain("reason=");
    }

    @Test
    void only_callers_in_the_cluster_see_the_exception_of_a_step() {
        String plan = "{'cents':" + Purchase.BROKEN_CENTS + "}";
        post(api, "Purchase/broken/Start", plan);
        List<String> events = watch("Purchase/broken/GetStatus", "");

        post(api, "Purchase/broken/Approve", "{'by':'ann'}");

        await().atMost(PATIENCE).until(() -> events.stream().anyMatch(event -> event.contains("STUCK")));
        WorkflowStatus status = shop.node.entity(Purchase.class, "broken").await(Purchase.status());
        assertThat(status.detail()).contains("secret");
        assertThat(List.of(
                        events.toString(),
                        bodyOf(post(api, "Purchase/broken/GetStatus", "")).toString(),
                        bodyOf(post(api, "Purchase/broken/Start", plan)).toString(),
                        Json.of(List.of(status))))
                .allSatisfy(json -> assertThat(json).contains("STUCK").doesNotContain("secret"));
    }

    @Test
    void the_repairs_of_a_workflow_are_not_reachable() {
        for (String name : List.of("Skip", "Retry", "Undo", "Forget", "Describe", "StartChild", "Workflow.Skip")) {
            assertProblem(post(api, "Purchase/p/" + name, ""), ProblemType.NOT_EXPOSED);
        }
    }

    @Test
    void a_watch_ends_with_a_problem_document_when_its_query_is_rejected() {
        List<String> events = watch("Till/full/GetBelow", "request=%7B%22limit%22:+10%7D");
        await().atMost(PATIENCE).until(() -> events.contains("null 0"));

        post(api, "Till/full/Add@2", "{'cents':10}");

        await().atMost(PATIENCE).until(() -> events.contains("end"));
        assertThat(events.get(events.size() - 2))
                .startsWith("failed {")
                .contains(ProblemType.REJECTED.uri(), "the till is too full");
    }

    @Test
    void a_query_of_an_erased_entity_follows_on_activate() {
        post(api, "Till/gone/Erase", "");

        assertThat(bodyOf(post(api, "Till/gone/Get", "")).asLong()).isZero();

        assertThat(Till.ACTIVATIONS).filteredOn("gone"::equals).hasSize(2);
    }

    @Test
    void a_watch_continues_across_an_erasure() {
        post(api, "Till/erased/Add@2", "{'cents':3}");
        List<String> events = watch("Till/erased/Get", "");
        await().atMost(PATIENCE).until(() -> events.contains("null 3"));

        post(api, "Till/erased/Erase", "");

        await().atMost(PATIENCE).until(() -> events.contains("null 0"));
    }

    @Test
    void only_a_valid_query_can_be_watched() {
        assertProblem(openWatch("Till/a/Erase", ""), ProblemType.NOT_EXPOSED);
        assertThat(assertProblem(openWatch("Till/a/GetBelow", ""), ProblemType.INVALID_REQUEST))
                .isEqualTo("limit is missing");
    }

    @Test
    void refuses_a_body_above_the_limit() {
        assertProblem(post(api, "Till/a/Get", " ".repeat(api.maxBodyBytes()) + "{}"), ProblemType.BODY_TOO_LARGE);
    }

    @Test
    void refuses_a_request_that_outgrows_the_message_limit_when_it_is_decoded() {
        ApiHandler limited = shop.open("muster.largest-message = 64 KiB", rules -> {});

        assertProblem(
                post(limited, "Till/a/Echo", "{'numbers':[" + "1,".repeat(10_000) + "1]}"), ProblemType.BODY_TOO_LARGE);
    }

    @Test
    void refuses_at_once_while_too_many_requests_are_in_progress() {
        ApiHandler limited = shop.open("muster.api.max-requests = 1", rules -> {});
        CompletableFuture<ApiResponse> held = send(limited, request("Till/busy/Hold", ""));

        CompletableFuture<ApiResponse> refused = send(limited, request("Till/a/Get", ""));

        assertThat(refused).isDone();
        assertProblem(refused.join(), ProblemType.OVERLOADED);
        assertThat(refused.join().headers()).containsKey("Retry-After");
        assertThat(ApiMetrics.of(limited).requestsInProgress()).isEqualTo(1);
        release("busy", 1);
        assertThat(held.join().status()).isEqualTo(204);
        assertThat(post(limited, "Till/a/Get", "").status()).isEqualTo(200);
    }

    @Test
    void a_body_without_room_is_refused_until_the_call_that_holds_the_room_ends() {
        ApiHandler limited = shop.open("", rules -> {});
        MemoryBudget budget = MemoryBudget.of(shop.node.system());
        String body = " ".repeat(100_000) + "{}";
        // Once the budget is full, no entity is activated and no request is parked.
        assertThat(post(limited, "Till/a/Get", "{}").status()).isEqualTo(200);
        // Parsing a body briefly takes several times its size, so the held one is much larger.
        assertThat(send(limited, request("Till/large/Hold", " ".repeat(800_000) + "{}")))
                .isNotDone();
        await().atMost(PATIENCE)
                .until(() -> shop.node.entity(Till.class, "large").await(new Till.CountHeld()) == 1);
        budget.charge(MemoryUse.REPLAY, budget.limitBytes());
        long otherBodies = budget.room(MemoryUse.BODIES) - 250_000;
        budget.charge(MemoryUse.BODIES, otherBodies);
        try {
            assertProblem(post(limited, "Till/a/Get", body), ProblemType.OVERLOADED);
            assertThat(post(limited, "Till/a/Get", "{}").status()).isEqualTo(200);

            release("large", 1);
            await().atMost(PATIENCE).until(() -> ApiMetrics.of(limited).requestsInProgress() == 0);
            assertThat(post(limited, "Till/a/Get", body).status()).isEqualTo(200);
            assertThat(budget.usedBytes(MemoryUse.BODIES)).isEqualTo(otherBodies);
        } finally {
            budget.release(MemoryUse.BODIES, otherBodies);
            budget.release(MemoryUse.REPLAY, budget.limitBytes());
        }
    }

    @Test
    void is_unavailable_while_starting() {
        assertProblem(
                post(shop.create("", PATIENCE, rules -> {}).handler(), "Till/a/Get", ""), ProblemType.UNAVAILABLE);
    }

    @Test
    void draining_refuses_new_calls_and_waits_for_those_in_progress() throws Exception {
        ApiDispatcher dispatcher = shop.create("", PATIENCE, rules -> {});
        dispatcher.open();
        CompletableFuture<ApiResponse> held = send(dispatcher.handler(), request("Till/drain/Hold", ""));
        FutureTask<Boolean> draining = new FutureTask<>(() -> {
            dispatcher.drain();
            return true;
        });

        new Thread(draining).start();

        await().atMost(PATIENCE)
                .until(() -> post(dispatcher.handler(), "Till/a/Get", "").status() == 503);
        assertThat(draining).isNotDone();
        release("drain", 1);
        assertThat(draining).succeedsWithin(PATIENCE);
        assertThat(held.join().status()).isEqualTo(204);
    }

    @Test
    void the_metrics_of_the_node_count_each_response_once() {
        Map<String, Double> expected = new TreeMap<>(callCounts());
        List.of("ok", "rejected", "not_exposed", "body_too_large")
                .forEach(result -> expected.merge(result, 1.0, Double::sum));

        post(api, "Till/a/Get", "");
        post(api, "Till/a/GetBelow", "{'limit':0}");
        post(api, "Till/a/Release", "");
        post(api, "Till/a/Get", " ".repeat(api.maxBodyBytes() + 1));

        assertThat(callCounts()).isEqualTo(expected);
    }

    @Test
    void a_tracer_that_throws_an_error_fails_no_call_and_leaves_none_in_progress() {
        ApiHandler fresh = shop.create("", PATIENCE, rules -> {}).handler();
        fresh.dispatcher().open();
        Observers observers = Observers.of(shop.node.system());
        Tracer tracer = new UnlinkedTracer();

        observers.addTracer(tracer);
        try {
            assertThat(post(fresh, "Till/a/Get", "").status()).isEqualTo(200);
        } finally {
            observers.removeTracer(tracer);
        }

        assertThat(ApiMetrics.of(fresh).requestsInProgress()).isZero();
    }

    private static final class UnlinkedTracer implements Tracer {
        @Override
        public Parent captureParent(String callerContext) {
            throw new NoClassDefFoundError("io/example/Propagator");
        }

        @Override
        public boolean isInTrace() {
            return false;
        }

        @Override
        public Span startSpan(EntityStep step) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Span startSpanFromContext(EntityStep step, String traceContext) {
            throw new UnsupportedOperationException();
        }
    }

    private static Map<String, Double> callCounts() {
        return shop.node.metrics().stream()
                .filter(metric -> metric.name().equals("muster_api_calls_total"))
                .findFirst()
                .orElseThrow()
                .values();
    }

    private static void release(String id, int expectedCount) {
        AtomicInteger released = new AtomicInteger();
        await().atMost(PATIENCE)
                .until(
                        () -> released.addAndGet(
                                shop.node.entity(Till.class, id).await(new Till.Release())),
                        count -> count == expectedCount);
    }

    private static ApiResponse openWatch(String path, String query) {
        return send(api, new ApiRequest("GET", "/entities/" + path + "/watch", query, caller(), new byte[0]))
                .join();
    }

    /** Collects the name and the data of each event. */
    private static List<String> watch(String path, String query) {
        List<String> events = new CopyOnWriteArrayList<>();
        openWatch(path, query).events().open(null).subscribe(new Flow.Subscriber<ServerSentEvent>() {
            @Override
            public void onSubscribe(Flow.Subscription subscription) {
                subscription.request(Long.MAX_VALUE);
            }

            @Override
            public void onNext(ServerSentEvent event) {
                events.add(event.name() + " " + event.data());
            }

            @Override
            public void onError(Throwable failure) {
                events.add("error " + failure);
            }

            @Override
            public void onComplete() {
                events.add("end");
            }
        });
        return events;
    }
}
