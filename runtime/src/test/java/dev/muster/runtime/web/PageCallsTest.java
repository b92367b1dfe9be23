package dev.muster.runtime.web;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.muster.runtime.Node;
import dev.muster.runtime.coordination.NotAcquired;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Constructor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@code call} of the shipped script in Node.js, against a node's routes. */
@Tag("extended")
@Tag("real-time")
@Timeout(120)
class PageCallsTest {
    private static final Path NODE_JS = Path.of("/usr/bin/node");

    /** {@code lose} drops the next response on its way back, and {@code failProxy} replaces it with a proxy's 502. */
    private static final String PAGE = """
            globalThis.document = { baseURI: process.argv[2] };
            globalThis.addEventListener = () => {};
            globalThis.BroadcastChannel = undefined;
            const { call } = await import("./muster-events.mjs");
            const realFetch = fetch;
            const replaceNext = (replace) => (globalThis.fetch = async (...request) => {
              globalThis.fetch = realFetch;
              await realFetch(...request);
              return replace();
            });
            const lose = () => replaceNext(() => Promise.reject(new Error("lost")));
            const failProxy = () => replaceNext(() => new Response("", { status: 502 }));
            const post = (url) => call(url).then((response) => response.status, (error) => error.message);
            """;

    private static final Map<String, Integer> RUNS = new ConcurrentHashMap<>();
    private static Node node;
    private static Path scripts;

    static final class Total extends DurableEntity<Total, Integer> {
        record Add(int by) implements Request<Total, Integer> {}

        Total() {
            super(0);
            on(Add.class, add -> save(state() + add.by()).thenReply(total -> total));
        }
    }

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        assumeTrue(Files.isExecutable(NODE_JS), "needs " + NODE_JS);
        scripts = directory;
        try (InputStream script = Routes.class.getResourceAsStream("/META-INF/resources/muster-events.js")) {
            Files.copy(Objects.requireNonNull(script), directory.resolve("muster-events.mjs"));
        }
        node = Node.named("calls")
                .data(directory.resolve("data"))
                .entity(Total.class, Total::new)
                .api(0, api -> api.expose(Total.class, Total.Add.class))
                .web(0, routes -> routes.post("/{use}/{id}", PageCallsTest::add))
                .start();
    }

    @AfterAll
    static void stop() {
        if (node != null) {
            node.close();
        }
    }

    private static WebResponse add(WebRequest request) throws Exception {
        String id = request.parameter("id");
        boolean isFirst = RUNS.merge(id, 1, Integer::sum) == 1;
        EntityRef<Total> total = node.entity(Total.class, id);
        if (request.parameter("use").equals("once")) {
            request.once(total).await(new Total.Add(1));
        } else {
            assertThat(request.header("Idempotency-Key")).isPresent();
            total.await(new Total.Add(1));
        }
        if (isFirst && id.startsWith("locked")) {
            Constructor<NotAcquired> failure = NotAcquired.class.getDeclaredConstructor(String.class);
            failure.setAccessible(true);
            throw failure.newInstance("busy");
        }
        return isFirst && id.startsWith("failing") ? WebResponse.problem(503, "later") : WebResponse.noContent();
    }

    private static String run(String script) throws IOException {
        Path page = Files.writeString(scripts.resolve("page.mjs"), PAGE + script);
        Process process = new ProcessBuilder(
                        NODE_JS.toString(),
                        "--no-warnings",
                        page.toString(),
                        node.webAddress().toString())
                .redirectErrorStream(true)
                .start();
        return new String(process.getInputStream().readAllBytes(), UTF_8).strip();
    }

    private static int totalOf(String id) {
        return node.entity(Total.class, id).await(new Total.Add(0));
    }

    @ParameterizedTest
    @ValueSource(strings = {"failing-keyed", "locked"})
    void a_failure_is_retried_if_the_handler_has_used_the_key(String id) throws IOException {
        assertThat(run("console.log(await post('/once/" + id + "'));")).isEqualTo("204");
        assertThat(totalOf(id)).isEqualTo(1);
    }

    @Test
    void a_failure_is_final_if_the_handler_has_only_read_the_key() throws IOException {
        assertThat(run("console.log(await post('/read/failing-read'));")).isEqualTo("503");
        assertThat(totalOf("failing-read")).isEqualTo(1);
    }

    @Test
    void a_lost_response_or_a_proxys_failure_is_final_if_the_handler_ignores_the_key() throws IOException {
        String results = run("""
                lose();
                const first = await post("/read/ignored");
                await post("/read/ignored");
                failProxy();
                console.log(first, await post("/read/ignored"));
                """);

        assertThat(results).isEqualTo("lost 502");
        assertThat(totalOf("ignored")).isEqualTo(3);
    }

    @Test
    void a_lost_response_or_a_proxys_failure_is_retried_once_the_url_has_used_a_key() throws IOException {
        String results = run("""
                await post("/once/known");
                lose();
                const second = await post("/once/known");
                failProxy();
                console.log(second, await post("/once/known"));
                """);

        assertThat(results).isEqualTo("204 204");
        assertThat(totalOf("known")).isEqualTo(3);
    }

    @Test
    void a_lost_response_of_the_api_is_retried() throws IOException {
        String results = run("const url = '" + node.apiAddress().resolve("/entities/Total/api/Add") + "';" + """
                await call(url, { by: 1 });
                lose();
                console.log(await (await call(url, { by: 1 })).text());
                """);

        assertThat(results).isEqualTo("2");
    }

    @Test
    void a_request_that_has_not_run_is_retried() throws IOException {
        String results = run("""
                globalThis.fetch = async () => {
                  globalThis.fetch = realFetch;
                  return new Response("", { status: 503, headers: { "Muster-Not-Run": "1" } });
                };
                console.log(await post("/read/unrun"));
                """);

        assertThat(results).isEqualTo("204");
    }
}
