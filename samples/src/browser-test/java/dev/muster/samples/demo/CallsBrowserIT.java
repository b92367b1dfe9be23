package dev.muster.samples.demo;

import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Page;
import dev.muster.runtime.Node;
import dev.muster.runtime.web.HttpProblem;
import dev.muster.runtime.web.Routes;
import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.runtime.web.WebResponse;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests as whom and how often the shipped script sends a request, and when it uses a socket. */
@Tag("slow")
class CallsBrowserIT {
    @RegisterExtension
    static final Chromium CHROMIUM = new Chromium();

    private final AtomicInteger runs = new AtomicInteger();

    @TempDir
    Path directory;

    private Node node;

    static final class Tally extends DurableEntity<Tally, Integer> {
        record Add(int by) implements Request<Tally, Integer> {}

        Tally() {
            super(0);
            on(Add.class, add -> save(state() + add.by()).thenReply(total -> total));
        }
    }

    private URI start(String sockets) {
        node = Node.named("calls")
                .data(directory)
                .settings(Map.of("muster.web-sockets", sockets))
                .entity(Tally.class, Tally::new)
                .web(0, this::addRoutes)
                .start();
        return node.webAddress();
    }

    private void addRoutes(Node self, Routes routes) {
        routes.get("/", request -> WebResponse.of(200, "text/html", "<!doctype html>"));
        routes.withContentSecurityPolicy("script-src 'self'; connect-src http://127.0.0.1:*")
                .get("/strict", request -> WebResponse.of(200, "text/html", "<!doctype html>"));
        routes.resource("/muster-events.js", "META-INF/resources/muster-events.js");
        routes.withPublicAccess().events("/room", request -> ServerSentEvents.joining(self.presence("room"), "a"));
        routes.post(
                "/as/{user}",
                request -> WebResponse.noContent()
                        .with("Set-Cookie", "user=" + request.parameter("user") + "; Path=/; HttpOnly"));
        routes.withPublicAccess()
                .events(
                        "/me",
                        request -> ServerSentEvents.joining(
                                self.presence("users"), request.header("Cookie").orElseThrow()));
        routes.post("/who", request -> WebResponse.text(request.header("Cookie").orElse("nobody")));
        routes.post(
                "/fresh",
                request -> request.header("Cookie").isPresent()
                        ? WebResponse.noContent()
                        : WebResponse.problem(401, "expired"));
        routes.withPublicAccess()
                .events(
                        "/second",
                        request -> runs.incrementAndGet() == 1
                                ? ServerSentEvents.of((Flow.Publisher<Object>) Flow.Subscriber::onComplete)
                                : ServerSentEvents.countOf(self.presence("room")));
        routes.withPublicAccess().events("/private", request -> {
            throw new HttpProblem(403, "private");
        });
        routes.post(
                "/key",
                request -> WebResponse.text(request.header("Idempotency-Key").orElseThrow()));
        routes.post("/keyless", request -> WebResponse.problem(503, "run " + runs.incrementAndGet()));
        routes.post("/busy", request -> {
            EntityRef<Tally> tally = self.entity(Tally.class, "t");
            boolean isFirst = runs.incrementAndGet() == 1;
            if (!isFirst && request.query().containsKey("slow")) {
                Thread.sleep(4000); // Longer than the margin in the retry's age.
            }
            request.once(tally).await(new Tally.Add(1));
            for (int other = 0; isFirst && other < 210; other++) {
                tally.once("other-" + other).await(new Tally.Add(0));
            }
            return isFirst ? WebResponse.problem(502, "the response is lost") : WebResponse.noContent();
        });
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private static Object run(URI address, String script) {
        Page page = CHROMIUM.open(address);
        return page.evaluate("""
                async () => {
                  const { call, listen, reconnect } = await import("/muster-events.js");
                  const join = () => new Promise((resolve, reject) => {
                    listen("/room?name=é", { message: () => resolve("joined") });
                    setTimeout(() => reject(new Error("no event")), 30000);
                  });
                """ + script + "}");
    }

    @Test
    void a_call_has_the_current_cookies_and_can_set_them() {
        assertThat(run(start("on"), """
                await call("/as/ann");
                await join();
                await fetch("/as/bob", { method: "POST" });
                const afterFetch = await (await call("/who")).text();
                await call("/as/cy");
                return `${afterFetch} ${await (await call("/who")).text()}`;
                """)).isEqualTo("user=bob user=cy");
    }

    @Test
    void a_call_uses_the_socket_on_request() {
        assertThat(run(start("on"), """
                await join();
                window.fetch = null;
                return (await call("/who", "", { socket: true, key: null })).status;
                """)).isEqualTo(200);
    }

    @Test
    void a_call_that_the_socket_refuses_is_repeated_over_http() {
        assertThat(run(start("on"), """
                await join();
                await call("/as/ann");
                return (await call("/fresh", "", { socket: true })).status;
                """)).isEqualTo(204);
    }

    @Test
    void after_a_change_of_user_neither_a_new_stream_nor_a_call_has_the_old_one() {
        assertThat(run(start("on"), """
                await call("/as/ann");
                await join();
                await call("/as/bob");
                window.WebSocket = null;
                const [{ key }] = await new Promise((members) => listen("/me", { members }));
                return `${key} ${await (await call("/who", "", { socket: true })).text()}`;
                """)).isEqualTo("user=bob user=bob");
    }

    @Test
    void a_stream_that_ends_without_data_tries_another_socket() {
        assertThat(run(start("direct"), """
                let opened = 0;
                window.WebSocket = class extends WebSocket { constructor(url) { super(url); opened++; } };
                await new Promise((message) => listen("/second", { message }));
                return opened;
                """)).isEqualTo(2);
    }

    @Test
    void a_refused_stream_reports_its_status() {
        assertThat(run(start("on"), "return new Promise((refused) => listen('/private', { refused }));"))
                .isEqualTo(403);
    }

    @Test
    void a_stream_uses_http_if_a_proxy_removes_the_offer() throws IOException {
        try (Nginx nginx = Nginx.fromGuide(directory, List.of(start("streams")), "proxy_hide_header Muster-Socket;")) {
            assertThat(run(nginx.address(), "return join();")).isEqualTo("joined");
        }
    }

    @Test
    void a_key_is_marked_with_the_time_of_the_node_once_the_page_knows_it() {
        URI address = start("direct");
        long beforeMillis = System.currentTimeMillis();

        String[] keys = ((String) run(address, """
                const now = Date.now;
                Date.now = () => now() - 600000;
                const next = async () => (await call("/key")).text();
                const first = await next();
                let marked;
                do marked = await next(); while (!marked.startsWith("muster-once:"));
                Date.now = now;
                return `${first} ${marked} ${await next()}`;
                """)).split(" ", -1);

        assertThat(keys[0]).doesNotStartWith("muster-once:");
        assertThat(Long.parseLong(keys[1].split(":", -1)[1]))
                .isBetween(beforeMillis, System.currentTimeMillis() + 1000);
        assertThat(keys[2]).as("after the clock was set").doesNotStartWith("muster-once:");
    }

    @Test
    void a_failure_of_a_route_that_ignores_the_key_is_not_repeated() {
        run(start("direct"), "await call('/keyless', '', { timeoutMillis: 10000 });");

        assertThat(runs).hasValue(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/busy", "/busy?slow=1"})
    void a_retry_has_no_effect_after_a_busy_entity_has_discarded_its_key(String path) {
        run(start("direct"), "await call('" + path + "');");

        assertThat(runs).hasValue(2);
        assertThat(node.entity(Tally.class, "t").await(new Tally.Add(0))).isEqualTo(1);
    }

    @Test
    void by_default_a_page_can_have_more_streams_than_connections() {
        assertThat(run(start("direct"), """
                await call("/as/ann");
                await Promise.all(Array.from({ length: 20 }, join));
                return (await call("/who", "", { socket: true })).text();
                """)).isEqualTo("user=ann");
    }

    @Test
    void by_default_a_socket_serves_nothing_that_an_unmarked_proxy_has_not_seen() throws IOException {
        try (Nginx nginx = new Nginx(directory, start("direct"))) {
            run(nginx.address(), """
                    const socket = new WebSocket(`ws://${location.host}/muster/socket`);
                    socket.onopen = () => socket.send("1 POST /keyless\\n\\n");
                    await new Promise((resolve) => (socket.onmessage = socket.onclose = resolve));
                    await join();
                    """);

            assertThat(runs).hasValue(0);
        }
    }

    @Test
    void a_stream_uses_http_if_the_browser_forbids_sockets() {
        assertThat(run(start("direct"), """
                window.WebSocket = class { constructor() { throw new DOMException("", "SecurityError"); } };
                return join();
                """)).isEqualTo("joined");
    }

    @Test
    void a_refused_handshake_is_repeated_before_streams_use_http() {
        assertThat(run(start("direct"), """
                let refusals = 2;
                window.WebSocket = class extends WebSocket { constructor(url) { super(refusals-- > 0 ? url + "/none" : url); } };
                await Promise.all(Array.from({ length: 20 }, join));
                return refusals;
                """)).isEqualTo(-1);
    }

    @Test
    void a_stream_waits_for_no_timeout_if_the_security_policy_blocks_sockets() {
        assertThat(run(start("direct").resolve("/strict"), """
                const wait = window.setTimeout;
                window.setTimeout = (task, millis) => (millis > 1000 && millis < 30000 ? 0 : wait(task, millis));
                return join();
                """)).isEqualTo("joined");
    }

    @Test
    void a_stream_uses_http_if_sockets_open_but_carry_nothing() {
        assertThat(run(start("direct"), """
                window.WebSocket = class extends WebSocket { send() { this.close(); } };
                return join();
                """)).isEqualTo("joined");
    }

    @ParameterizedTest
    @ValueSource(strings = {"on", "off"})
    void reconnect_reopens_a_stream_with_the_current_cookies(String sockets) {
        assertThat(run(start(sockets), """
                let onEvent;
                const see = (user) => new Promise((resolve) => {
                  onEvent = (event) => JSON.stringify(event).includes(`user=${user}`) && resolve(user);
                  setTimeout(() => resolve("nobody"), 15000);
                });
                await call("/as/ann");
                listen("/me", { message: (event) => onEvent(event) });
                const before = await see("ann");
                await call("/as/bob");
                reconnect();
                return `${before} ${await see("bob")}`;
                """)).isEqualTo("ann bob");
    }
}
