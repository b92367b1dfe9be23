package dev.muster.runtime.api;

import static dev.muster.runtime.api.ShopApi.PATIENCE;
import static dev.muster.runtime.api.ShopApi.assertProblem;
import static dev.muster.runtime.api.ShopApi.caller;
import static dev.muster.runtime.api.ShopApi.post;
import static dev.muster.runtime.api.ShopApi.request;
import static dev.muster.runtime.api.ShopApi.send;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.entityapi.json.ProblemType;
import dev.muster.runtime.CapturedLog;
import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.api.ShopApi.Purchase;
import dev.muster.runtime.api.ShopApi.Till;
import dev.muster.runtime.live.Recorder;
import dev.muster.runtime.web.HttpProblem;
import dev.muster.runtime.web.ServerSentEvent;
import dev.muster.runtime.web.StreamClient;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.Wire;
import dev.muster.sharding.Workflow;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("extended")
class ApiAccessTest {
    private static final String ADD = "{'cents':1}";

    private static ShopApi shop;

    @Wire("Purchase")
    abstract static class Impostor extends Workflow<Impostor, String> {}

    abstract static class Stranger extends Entity<Stranger> {
        record Greet() implements Request<Stranger, Void> {}
    }

    sealed interface Family extends Request<Till, Void> {}

    record Member() implements Family {}

    static final class Unprintable extends RuntimeException {
        private static final long serialVersionUID = 1L;

        @Override
        public String getMessage() {
            throw new IllegalStateException("secret");
        }
    }

    @BeforeAll
    static void start(@TempDir Path data) {
        shop = new ShopApi(data, PATIENCE);
    }

    @AfterAll
    static void stop() {
        shop.close();
    }

    @Test
    void serves_direct_loopback_callers_by_default() {
        for (String host : List.of("localhost", "LOCALHOST:8090", "127.0.0.1:8090", "[::1]:8090", "[::1]")) {
            assertThat(post(shop.handler(), "Till/a/Get", "", "Host", host).status())
                    .as(host)
                    .isEqualTo(200);
        }
    }

    @Test
    void refuses_a_foreign_host_name_or_a_proxy_by_default() {
        for (String host : List.of("shop.example", "localhost.example", "127.0.0.1.example:80", "0.0.0.0", "")) {
            assertProblem(post(shop.handler(), "Till/a/Get", "", "Host", host), ProblemType.FORBIDDEN);
        }
        for (String header :
                List.of("forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-IP", "Via")) {
            assertProblem(post(shop.handler(), "Till/a/Get", "", header, "x"), ProblemType.FORBIDDEN);
        }
        assertProblem(
                post(shop.handler(), "Till/a/Get", "", "Host", "localhost", "host", "shop.example"),
                ProblemType.FORBIDDEN);
    }

    @Test
    void serves_another_or_an_unknown_address_only_after_an_opt_out() throws IOException {
        for (InetAddress address : Arrays.asList(InetAddress.getByAddress(new byte[] {(byte) 192, 0, 2, 1}), null)) {
            ApiRequest remote =
                    new ApiRequest("POST", "/entities/Till/a/Get", "", Caller.of(address, Map.of()), new byte[0]);

            assertProblem(send(shop.handler(), remote).join(), ProblemType.FORBIDDEN);
            assertThat(send(shop.open("", Api::allowAnyCaller), remote).join().status())
                    .isEqualTo(200);
        }
    }

    @Test
    void refuses_pages_of_an_origin_that_is_not_listed() {
        ApiHandler api = shop.open("", rules -> rules.allowAnyCaller().allowOrigins("https://shop.example"));

        for (String origin :
                List.of("null", "http://shop.example", "https://shop.example.test", "http://localhost:1")) {
            ApiResponse response = post(api, "Till/a/Get", "", "Origin", origin, "Host", "localhost:2");

            assertProblem(response, ProblemType.FORBIDDEN);
            assertThat(response.headers()).doesNotContainKey("Access-Control-Allow-Origin");
        }
        assertThat(post(api, "Till/a/Get", "", "Origin", "http://localhost:2", "Host", "localhost:2")
                        .status())
                .isEqualTo(200);
    }

    @Test
    void a_listed_origin_passes_the_preflight_without_credentials_and_can_read_problems() {
        ApiHandler api = shop.open(
                "", rules -> rules.authenticate(sender -> Optional.empty()).allowOrigins("HTTPS://Shop.example:443"));
        Caller page = caller("Origin", "https://shop.example", "Access-Control-Request-Headers", "idempotency-key");

        ApiResponse preflight = send(api, new ApiRequest("OPTIONS", "/entities/Till/a/Get", "", page, new byte[0]))
                .join();
        ApiResponse refusal = post(api, "Till/a/Get", "", "Origin", "https://shop.example");

        assertThat(preflight.status()).isEqualTo(204);
        assertThat(preflight.headers()).containsEntry("Access-Control-Allow-Headers", "idempotency-key");
        assertProblem(refusal, ProblemType.UNAUTHENTICATED);
        assertThat(List.of(preflight, refusal))
                .allSatisfy(response -> assertThat(response.headers())
                        .containsEntry("Access-Control-Allow-Origin", "https://shop.example"));
    }

    @Test
    void an_unauthenticated_caller_learns_nothing_about_the_protocol() {
        ApiHandler api = shop.open("", rules -> rules.authenticate(sender -> Optional.empty()));

        assertProblem(post(api, "Till/a/Unknown", ""), ProblemType.UNAUTHENTICATED);
        assertProblem(post(api, "Till/a/Add", "{"), ProblemType.UNAUTHENTICATED);
        assertProblem(
                send(api, new ApiRequest("GET", "/openapi.json", "", caller(), new byte[0]))
                        .join(),
                ProblemType.UNAUTHENTICATED);
    }

    @Test
    void the_hook_sees_the_caller_the_type_the_id_and_the_upcast_request() {
        List<List<Object>> seen = new CopyOnWriteArrayList<>();
        ApiHandler api = shop.open(
                "",
                rules -> rules.authenticate(sender -> sender.header("X-User")).authorize(call -> {
                    seen.add(List.of(
                            call.caller().principal().orElseThrow(),
                            call.type(),
                            call.id(),
                            call.request(),
                            call.isWatch()));
                    return false;
                }));

        assertProblem(post(api, "Till/a%2Fb/Add", "{'euros':1}", "x-user", "ann"), ProblemType.FORBIDDEN);
        assertProblem(post(api, "Purchase/p/Start", ADD, "x-user", "bob"), ProblemType.FORBIDDEN);
        assertProblem(
                send(api, new ApiRequest("GET", "/entities/Till/w/Get/watch", "", caller("x-user", "eve"), new byte[0]))
                        .join(),
                ProblemType.FORBIDDEN);

        assertThat(seen)
                .containsExactly(
                        List.of("ann", Till.class, "a/b", new Till.Add(100), false),
                        List.of("bob", Purchase.class, "p", new Purchase.Plan(1), false),
                        List.of("eve", Till.class, "w", new Till.Get(), true));
        assertThat(shop.balanceOf("a/b")).isZero();
    }

    @Test
    void a_request_is_not_sent_if_a_hook_throws_anything() {
        for (Throwable thrown : List.of(
                new IllegalArgumentException("secret"),
                new StackOverflowError("secret"),
                new TimeoutException("secret"),
                new EntityFailed("secret"),
                new Unprintable())) {
            ApiHandler api = shop.open("", rules -> rules.authorize(call -> sneak(thrown)));

            assertProblem(post(api, "Till/thrown/Add@2", ADD), ProblemType.INTERNAL_ERROR);
            assertThat(ApiMetrics.of(api).requestsInProgress()).isZero();
        }
        assertProblem(
                post(shop.open("", rules -> rules.authenticate(sender -> null)), "Till/thrown/Add@2", ADD),
                ProblemType.INTERNAL_ERROR);
        assertThat(shop.balanceOf("thrown")).isZero();
    }

    @Test
    void a_watch_repeats_only_its_check_and_ends_when_that_refuses() {
        AtomicInteger hookRuns = new AtomicInteger();
        AtomicInteger checks = new AtomicInteger();

        awaitRenewal(shop.open(
                "",
                rules -> rules.authenticate(caller -> Optional.of("ann" + hookRuns.incrementAndGet()))
                        .requestContext(caller -> RequestContext.of("run", "r" + hookRuns.incrementAndGet()))
                        .authorize(call -> hookRuns.incrementAndGet() > 0)
                        .checkWatches(call -> call.caller().principal().equals(Optional.of("ann1"))
                                && checks.incrementAndGet() < 4)));

        assertThat(checks).hasValue(4);
        assertThat(hookRuns).hasValue(3);
    }

    @Test
    void a_watch_does_not_open_if_its_check_refuses() {
        ApiHandler api = shop.open("", rules -> rules.checkWatches(call -> false));

        ApiResponse response = send(api, new ApiRequest("GET", "/entities/Till/w/Get/watch", "", caller(), new byte[0]))
                .join();

        assertProblem(response, ProblemType.FORBIDDEN);
    }

    @Test
    void a_watch_whose_caller_a_server_has_authenticated_needs_a_check_or_a_session() {
        ApiRequest request =
                new ApiRequest("GET", "/entities/Till/w/Get/watch", "", caller().withPrincipal("ann"), new byte[0]);
        ApiResponse response = send(shop.open("", Api::allowAnyCaller), request).join();
        StreamClient client = new StreamClient(name -> null, name -> null);

        assertThatThrownBy(() -> client.openInSession(response.events(), null, Runnable::run))
                .hasMessageContaining("api.checkWatches(");
    }

    @Test
    void a_node_does_not_start_with_hooks_and_unchecked_watches() {
        Node.Builder builder = Node.named("unchecked")
                .entity(ShopApi.Till.class, ShopApi.Till::new)
                .api(api -> api.exposeQueries(ShopApi.Till.class, ShopApi.Till.Get.class)
                        .authorize(call -> true));

        assertThatThrownBy(builder::start).isInstanceOf(StartFailure.class).hasMessageContaining("api.checkWatches(");
    }

    private static void awaitRenewal(ApiHandler api) {
        ApiResponse response = send(api, new ApiRequest("GET", "/entities/Till/w/Get/watch", "", caller(), new byte[0]))
                .toCompletableFuture()
                .join();
        Recorder<ServerSentEvent> client = Recorder.of(
                response.events().withAccessCheckEvery(Duration.ofMillis(20)).open(null));
        await().until(() -> client.elements.stream().anyMatch(event -> "renew".equals(event.name())));
    }

    @Test
    void a_hook_can_give_a_reason_but_cannot_imitate_the_entity() {
        ApiHandler api = shop.open(
                "", rules -> rules.authorize(call -> sneak(new HttpProblem(Integer.parseInt(call.id()), "not today"))));

        assertThat(assertProblem(post(api, "Till/409/Get", ""), ProblemType.FORBIDDEN))
                .isEqualTo("not today");
        assertProblem(post(api, "Till/429/Get", ""), ProblemType.OVERLOADED);
        assertProblem(post(api, "Till/504/Get", ""), ProblemType.UNAVAILABLE);
    }

    @Test
    void a_request_is_not_sent_if_its_hook_agrees_after_the_timeout() {
        CompletableFuture<Boolean> verdict = new CompletableFuture<>();
        CompletableFuture<Thread> hookThread = new CompletableFuture<>();
        ApiDispatcher dispatcher = shop.create(
                "",
                Duration.ofMillis(500),
                rules -> rules.authorize(call -> {
                    hookThread.complete(Thread.currentThread());
                    return verdict.join(); // Ignores interrupts.
                }));
        dispatcher.open();

        assertProblem(post(dispatcher.handler(), "Till/late/Add@2", ADD), ProblemType.UNAVAILABLE);
        verdict.complete(true);
        dispatcher.close();

        await().atMost(PATIENCE)
                .until(() -> !hookThread.isDone() || !hookThread.join().isAlive());
        assertThat(shop.balanceOf("late")).isZero();
        assertThat(dispatcher.metrics().requestsInProgress()).isZero();
    }

    @Test
    void a_hook_that_blocks_does_not_delay_other_calls() {
        CompletableFuture<Boolean> verdict = new CompletableFuture<>();
        ApiHandler api =
                shop.open("", rules -> rules.authorize(call -> call.id().equals("a") || verdict.join()));

        CompletableFuture<ApiResponse> blocked = send(api, request("Till/blocked/Get", ""));

        assertThat(post(api, "Till/a/Get", "").status()).isEqualTo(200);
        assertThat(blocked).isNotDone();
        verdict.complete(true);
        assertThat(blocked.join().status()).isEqualTo(200);
    }

    @Test
    void a_closed_api_does_not_start_on_a_public_host() {
        assertStartFails("muster.api { port = 0, host = 0.0.0.0 }", ShopApi::expose, "allowAnyCaller()");
    }

    @Test
    void does_not_start_with_a_type_that_is_not_registered() {
        assertStartFails("", api -> api.expose(Stranger.class, Stranger.Greet.class), "Stranger is not registered");
        assertStartFails(
                "",
                api -> api.exposeWorkflow(Impostor.class),
                "the type named Purchase is " + Purchase.class.getName());
    }

    @Test
    void does_not_start_with_a_sealed_interface() {
        assertStartFails("", api -> api.expose(Till.class, Family.class), "list the request records one by one");
    }

    @Test
    void does_not_start_with_a_query_that_has_no_reply() {
        assertStartFails("", api -> api.exposeQueries(Till.class, Till.Erase.class), "has no reply to watch");
    }

    @Test
    @SuppressWarnings("unchecked") // The class of a repair can only be named through an instance.
    void does_not_start_with_a_repair() {
        var skip = (Class<? extends Request<Purchase, ?>>)
                Workflow.<Purchase, Purchase.Plan>skip("approval").getClass();

        assertStartFails("", api -> api.exposeWorkflow(Purchase.class, skip), "Skip of Purchase cannot be exposed");
    }

    @Test
    void warns_of_a_port_without_an_api() {
        CapturedLog log = CapturedLog.warningsOf(ApiDefinition.class);
        try (log) {
            assertThat(ApiDefinition.create(List.of(), shop.configWith(""), ShopApi.PROTOCOL))
                    .isNull();
            assertThat(ApiDefinition.create(List.of(), shop.configWith("muster.api.port = 8090"), ShopApi.PROTOCOL))
                    .isNull();
        }

        assertThat(log.events()).singleElement().asString().contains("WARN", "muster.api.port is [8090]");
    }

    private static void assertStartFails(String settings, Consumer<Api> declarations, String message) {
        assertThatExceptionOfType(StartFailure.class)
                .isThrownBy(
                        () -> ApiDefinition.create(List.of(declarations), shop.configWith(settings), ShopApi.PROTOCOL))
                .withMessageContaining(message);
    }

    @SuppressWarnings("unchecked") // Kotlin code can throw checked exceptions without declaring them.
    private static <T extends Throwable> boolean sneak(Throwable thrown) throws T {
        throw (T) thrown;
    }
}
