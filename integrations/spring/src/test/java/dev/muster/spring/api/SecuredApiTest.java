package dev.muster.spring.api;

import static dev.muster.spring.api.RunningApi.describe;
import static dev.muster.spring.api.RunningApi.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.runtime.api.Caller;
import dev.muster.runtime.memory.HttpMemory;
import dev.muster.runtime.memory.RequestBodies;
import dev.muster.sharding.RequestContext;
import dev.muster.spring.api.RunningApi.Stack;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.Base64;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Calls the API of both web stacks through TLS and Spring Security, under a context path and a prefix. */
@Timeout(180)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("real-time")
@Tag("extended")
class SecuredApiTest {
    private static final String ENTITIES = "/shop/api/entities/";
    private static final String LOGIN = loginOf("user");
    private static final String STORE_PASSWORD = "for-tests";
    private static final int SERVER_THREADS = 4;

    private final Map<Stack, RunningApi> apps = new EnumMap<>(Stack.class);

    @BeforeAll
    void start(@TempDir Path data) throws Exception {
        Path keys = data.resolve("keys.p12");
        HttpClient client = RunningApi.newClient().sslContext(createKeys(keys)).build();
        for (Stack stack : Stack.values()) {
            apps.put(
                    stack,
                    RunningApi.start(
                            SecuredApplication.class,
                            stack,
                            data,
                            client,
                            "management.server.address=127.0.0.1",
                            "management.server.port=0",
                            "muster.api.max-body=1KB",
                            "server.servlet.context-path=/shop",
                            "server.shutdown=graceful",
                            "server.ssl.client-auth=want",
                            "server.ssl.key-store=" + keys.toUri(),
                            "server.ssl.key-store-password=" + STORE_PASSWORD,
                            "server.ssl.trust-store=" + keys.toUri(),
                            "server.ssl.trust-store-password=" + STORE_PASSWORD,
                            // As the manual requires, because some tests leave in the middle of a request.
                            "server.tomcat.processor-cache=" + (stack == Stack.REACTIVE ? 0 : 200),
                            "server.tomcat.threads.max=" + SERVER_THREADS,
                            "server.tomcat.threads.min-spare=1",
                            "shop.secured=true",
                            "spring.lifecycle.timeout-per-shutdown-phase=2m",
                            "spring.muster.api.path-prefix=/api",
                            "spring.mvc.async.request-timeout=100ms",
                            "spring.webflux.base-path=/shop"));
        }
    }

    @AfterAll
    void stop() {
        apps.values().forEach(RunningApi::close);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void a_call_returns_the_reply_as_json(Stack stack) {
        HttpResponse<String> response = app(stack)
                .sendAsync(call(stack, "Counter/a/Add", "{\"by\": 2}"))
                .join();

        assertThat(describe(response)).isEqualTo("200 2");
        assertThat(response.headers().allValues("Content-Type")).containsExactly("application/json");
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void the_openapi_document_is_under_the_prefix(Stack stack) {
        assertThat(app(stack).send(app(stack).get("/shop/api/openapi.json").header("Authorization", LOGIN)))
                .startsWith("200 ")
                .contains("/entities/Counter/{id}/Add");
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void a_void_reply_has_no_content(Stack stack) {
        assertThat(send(stack, "Counter/void/Reset", "")).isEqualTo("204 ");
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void the_key_of_a_controller_belongs_to_its_user(Stack stack) {
        RunningApi app = app(stack);
        HttpRequest.Builder keyless = app.get("/shop/keyed").header("Authorization", LOGIN);

        HttpResponse<String> first =
                app.sendAsync(keyless.copy().header("Idempotency-Key", "a%20b")).join();

        assertThat(describe(first)).isEqualTo("200 1");
        assertThat(first.headers().firstValue("Muster-Time-Ms")).isPresent();
        assertThat(app.send(keyless.copy().header("Idempotency-Key", "\"a b\"")))
                .isEqualTo("200 1");
        assertThat(app.send(app.get("/shop/keyed")
                        .header("Authorization", loginOf("ann"))
                        .header("Idempotency-Key", "a b")))
                .startsWith("409 ")
                .contains("\"outcome\":\"unknown\"");
        assertThat(app.send(keyless)).startsWith("400 ");
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void a_controller_and_the_api_share_their_keys(Stack stack) {
        HttpRequest.Builder api =
                call(stack, "Counter/shared/Add", "{\"by\": 1}").header("Idempotency-Key", "k");
        HttpRequest.Builder controller =
                call(stack, "Counter/shared/Increment", "").header("Idempotency-Key", "k");

        assertThat(List.of(app(stack).send(api), app(stack).send(controller))).containsOnly("200 1");
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void an_idempotency_key_is_honored(Stack stack) {
        HttpRequest.Builder add = call(stack, "Counter/once/Add", "{\"by\": 1}").header("Idempotency-Key", "k");

        assertThat(List.of(app(stack).send(add), app(stack).send(add))).containsOnly("200 1");
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void an_id_is_decoded_once(Stack stack) {
        assertThat(send(stack, "Counter/a%20b+%C3%A9%3F.json/GetId", "")).isEqualTo("200 \"a b+é?.json\"");
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void the_applications_controller_takes_precedence(Stack stack) {
        assertThat(send(stack, "Counter/own/Add", "{\"by\": 1}")).isEqualTo("200 the controller");
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void the_management_port_does_not_serve_the_api(Stack stack) {
        RunningApi app = app(stack);
        for (String root : List.of("", "/shop")) {
            assertThat(app.send(app.get("local.management.port", root + "/api/entities/Counter/a/Get")
                            .header("Authorization", LOGIN)
                            .POST(BodyPublishers.noBody())))
                    .matches("(?s)40[134] .*")
                    .doesNotContain("outcome");
            assertThat(app.send(app.get("local.management.port", root + "/api/entities/Counter/a/Get")
                            .header("Authorization", LOGIN)))
                    .startsWith("404 ");
        }
    }

    @ParameterizedTest
    @EnumSource
    void spring_security_refuses_a_caller_without_a_login(Stack stack) {
        assertThat(app(stack).send(app(stack).post(ENTITIES + "Counter/secret/Get", "")))
                .startsWith("401 ");
        assertThat(callers(stack)).doesNotContainKey("secret");
    }

    @ParameterizedTest
    @EnumSource
    void the_hook_sees_the_principal_and_the_client_certificate(Stack stack) {
        assertThat(send(stack, "Counter/forbidden/Get", "")).startsWith("403 ").contains("not-applied");

        Caller caller = callers(stack).get("forbidden");
        assertThat(caller.principal()).contains("user");
        assertThat(caller.certificates().get(0).getSubjectX500Principal().getName())
                .isEqualTo("CN=tester");
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void an_anonymous_caller_has_no_principal(Stack stack) {
        assertThat(app(stack).send(app(stack).post(ENTITIES + "Counter/public/Get", "")))
                .isEqualTo("200 0");
        assertThat(callers(stack).get("public").principal()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void a_call_carries_the_context_of_its_own_user(Stack stack) {
        RunningApi app = app(stack);
        String target = ENTITIES + "Counter/public/GetContext";

        assertThat(app.send(app.post(target, "").header("Authorization", loginOf("ann"))))
                .isEqualTo("200 \"{user=ann}\"");
        assertThat(app.send(app.post(target, "").header("Authorization", LOGIN)))
                .isEqualTo("200 \"{user=user}\"");
        assertThat(app.send(app.post(target, "").header("user", "ann"))).isEqualTo("200 \"{}\"");
    }

    @ParameterizedTest
    @EnumSource
    void a_watch_carries_the_context_of_its_user(Stack stack) throws Exception {
        try (Stream<String> watch = watch(stack, "context", "GetContext")) {
            assertThat(watch.iterator().next()).isEqualTo("\"{user=user}\"");
        }
    }

    @ParameterizedTest
    @EnumSource
    void a_call_is_not_sent_if_its_context_is_invalid(Stack stack) {
        HttpResponse<String> response = app(stack)
                .sendAsync(call(stack, "Counter/invalid/Add", "{\"by\": 1}")
                        .setHeader("Authorization", loginOf(SecuredApplication.OVERLONG_NAME))
                        .header("Origin", SecuredApplication.ORIGIN))
                .join();

        assertThat(describe(response)).startsWith("500 ").contains("\"outcome\":\"not-applied\"");
        assertThat(response.headers().allValues("Content-Type")).containsExactly("application/problem+json");
        assertThat(response.headers().allValues("Access-Control-Allow-Origin"))
                .containsExactly(SecuredApplication.ORIGIN);
        assertThat(send(stack, "Counter/invalid/Get", "")).isEqualTo("200 0");
    }

    @Test
    void a_controller_of_spring_mvc_has_the_context_and_leaves_none_on_its_thread() {
        assertThat(get(Stack.SERVLET, "/shop/current/a1", "ann")).isEqualTo("200 {user=ann}");
        assertThat(get(Stack.SERVLET, "/shop/failing", "ann")).startsWith("500 ");

        assertThat(app(Stack.SERVLET).context().getBean(SecuredApplication.class).leftOnThreads)
                .containsExactly(RequestContext.empty());
    }

    @Test
    void a_controller_of_spring_mvc_does_not_run_if_its_context_is_invalid() {
        assertThat(get(Stack.SERVLET, "/shop/current/a2", SecuredApplication.OVERLONG_NAME))
                .startsWith("500 ");
        assertThat(send(Stack.SERVLET, "Counter/a2/Get", "")).isEqualTo("200 0");
    }

    @ParameterizedTest
    @EnumSource
    void the_parameters_of_a_controller_carry_the_context_on_any_thread(Stack stack) {
        assertThat(get(stack, "/shop/explicit", "ann")).isEqualTo("200 {user=ann}");
        assertThat(get(stack, "/shop/current/a1", "ann")).isEqualTo("200 {user=ann}");
    }

    @Test
    void a_controller_of_spring_mvc_cannot_lose_its_user_through_a_reference_without_a_context() {
        assertThat(get(Stack.SERVLET, "/shop/unbound", "ann")).contains("as a parameter of the controller's method");
    }

    @Test
    @Tag("slow")
    void a_token_filter_that_skips_the_second_dispatch_does_not_hide_the_reply() {
        RunningApi app = app(Stack.SERVLET);
        var response = app.sendAsync(app.post(ENTITIES + "Gate/token/Pass?token=valid", ""));

        open("token");

        assertThat(describe(response.join())).isEqualTo("200 \"open\"");
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void a_form_is_refused_even_if_a_filter_has_read_it(Stack stack) {
        HttpRequest.Builder form =
                call(stack, "Counter/form/Reset", "a=b").setHeader("Content-Type", "application/x-www-form-urlencoded");

        assertThat(app(stack).send(form)).startsWith("415 ").contains("not-applied");
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void a_large_body_is_refused_before_it_has_arrived(Stack stack) throws IOException {
        RunningApi app = app(stack);
        int port = app.get("/").build().uri().getPort();
        try (Socket socket = app.client().sslContext().getSocketFactory().createSocket("127.0.0.1", port)) {
            socket.setSoTimeout(30_000);
            String head = "POST " + ENTITIES + "Counter/a/Add HTTP/1.1\r\nHost: localhost\r\nAuthorization: " + LOGIN
                    + "\r\nContent-Type: application/json\r\nContent-Length: 1000000\r\n\r\n";

            socket.getOutputStream().write((head + " ".repeat(2000)).getBytes(UTF_8));

            assertThat(new String(socket.getInputStream().readNBytes(12), UTF_8))
                    .isEqualTo("HTTP/1.1 413");
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void a_preflight_from_a_listed_origin_is_accepted(Stack stack) {
        HttpResponse<String> response = preflight(stack, SecuredApplication.ORIGIN);

        assertThat(response.statusCode()).isEqualTo(204);
        assertThat(response.headers().allValues("Access-Control-Allow-Origin"))
                .containsExactly(SecuredApplication.ORIGIN);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void a_preflight_from_another_origin_is_refused(Stack stack) {
        assertThat(describe(preflight(stack, "https://other.example.com")))
                .startsWith("403 ")
                .contains("allowOrigins");
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void slow_entities_hold_no_server_threads(Stack stack) {
        List<String> ids = IntStream.range(0, 3 * SERVER_THREADS)
                .mapToObj(i -> "slow" + stack + i)
                .toList();
        var responses = ids.stream()
                .map(id -> app(stack).sendAsync(call(stack, "Gate/" + id + "/Pass", "")))
                .toList();

        eventually(() -> Gate.WAITING.keySet().containsAll(ids));
        ids.forEach(SecuredApiTest::open);

        assertThat(responses).extracting(each -> describe(each.join())).containsOnly("200 \"open\"");
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void the_apis_timeout_applies_instead_of_the_containers(Stack stack) {
        HttpRequest.Builder call = call(stack, "Gate/never/Pass", "").header("Muster-Timeout-Ms", "2500");

        assertThat(app(stack).send(call))
                .startsWith("504 ")
                .contains("\"outcome\":\"unknown\"")
                .doesNotContain("web server");
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void a_watch_sends_the_current_reply_and_then_changes(Stack stack) throws Exception {
        try (Stream<String> watch = watch(stack, "watched", "Get")) {
            Iterator<String> values = watch.iterator();
            assertThat(values.next()).isEqualTo("0");

            send(stack, "Counter/watched/Add", "{\"by\": 5}");

            assertThat(values.next()).isEqualTo("5");
        }
    }

    @ParameterizedTest
    @EnumSource
    @Order(Integer.MAX_VALUE)
    @Tag("slow")
    void a_shutdown_ends_watches_and_finishes_calls(Stack stack) throws Exception {
        try (Stream<String> watch = watch(stack, "closing", "Get")) {
            Iterator<String> values = watch.iterator();
            assertThat(values.next()).isEqualTo("0");
            var response = app(stack).sendAsync(call(stack, "Gate/last" + stack + "/Pass", ""));
            eventually(() -> Gate.WAITING.containsKey("last" + stack));

            CompletableFuture<Void> closed =
                    CompletableFuture.runAsync(app(stack)::close, task -> new Thread(task).start());
            assertThat(values.hasNext()).isFalse();
            open("last" + stack);

            assertThat(describe(response.join())).isEqualTo("200 \"open\"");
            closed.join();
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void a_body_is_refused_while_the_memory_budget_has_no_room(Stack stack, @TempDir Path data) {
        try (RunningApi app = RunningApi.start(
                SecuredApplication.class,
                stack,
                data,
                RunningApi.newClient().build(),
                "shop.secured=true",
                "spring.muster.api.path-prefix=/api")) {
            RequestBodies bodies =
                    HttpMemory.of(app.context().getBean(Node.class).system()).bodies();
            HttpRequest.Builder large = app.post("/api/entities/Counter/a/Add", " ".repeat(20_000) + "{\"by\": 1}")
                    .header("Authorization", LOGIN);

            try (RequestBodies.Charge everything = bodies.open(null)) {
                assertThat(everything.tryResize(Runtime.getRuntime().maxMemory()))
                        .isTrue();
                assertThat(app.send(large)).startsWith("429 ").contains("not-applied");
            }

            assertThat(app.send(large)).isEqualTo("200 1");
        }
    }

    private static String loginOf(String user) {
        return "Basic " + Base64.getEncoder().encodeToString((user + ":pw").getBytes(UTF_8));
    }

    private String get(Stack stack, String path, String user) {
        return app(stack).send(app(stack).get(path).header("Authorization", loginOf(user)));
    }

    private static void open(String gate) {
        eventually(() -> Gate.WAITING.containsKey(gate));
        Gate.WAITING.remove(gate).complete("open");
    }

    private Stream<String> watch(Stack stack, String id, String query) throws IOException, InterruptedException {
        HttpRequest request = app(stack)
                .get(ENTITIES + "Counter/" + id + "/" + query + "/watch?request=%7B%7D")
                .header("Authorization", LOGIN)
                .build();
        return app(stack)
                .client()
                .send(request, HttpResponse.BodyHandlers.ofLines())
                .body()
                .filter(line -> line.startsWith("data:"))
                .map(line -> line.substring("data:".length()).strip());
    }

    private HttpResponse<String> preflight(Stack stack, String origin) {
        return app(stack)
                .sendAsync(app(stack)
                        .get(ENTITIES + "Counter/a/Add")
                        .method("OPTIONS", BodyPublishers.noBody())
                        .header("Origin", origin)
                        .header("Access-Control-Request-Method", "POST"))
                .join();
    }

    private RunningApi app(Stack stack) {
        return apps.get(stack);
    }

    private Map<String, Caller> callers(Stack stack) {
        return app(stack).context().getBean(SecuredApplication.class).callers;
    }

    private HttpRequest.Builder call(Stack stack, String target, String json) {
        return app(stack).post(ENTITIES + target, json).header("Authorization", LOGIN);
    }

    private String send(Stack stack, String target, String json) {
        return app(stack).send(call(stack, target, json));
    }

    /** Creates one self-signed certificate, which both the servers and the client present and trust. */
    private static SSLContext createKeys(Path file) throws Exception {
        Process keytool = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "keytool")
                                .toString(),
                        "-genkeypair",
                        "-keyalg",
                        "EC",
                        "-dname",
                        "CN=tester",
                        "-ext",
                        "san=ip:127.0.0.1",
                        "-keystore",
                        file.toString(),
                        "-storepass",
                        STORE_PASSWORD)
                .start();
        assertThat(keytool.waitFor()).isZero();
        KeyStore store = KeyStore.getInstance(file.toFile(), STORE_PASSWORD.toCharArray());
        // Tomcat trusts only certificate entries.
        store.setCertificateEntry("trusted", store.getCertificate("mykey"));
        try (OutputStream out = Files.newOutputStream(file)) {
            store.store(out, STORE_PASSWORD.toCharArray());
        }
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, STORE_PASSWORD.toCharArray());
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        return tls;
    }
}
