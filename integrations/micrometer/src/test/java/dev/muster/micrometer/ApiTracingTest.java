package dev.muster.micrometer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.runtime.api.ApiRequest;
import dev.muster.runtime.api.ApiResponse;
import dev.muster.runtime.api.Caller;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A request to the HTTP API joins its caller's trace. The API has a hook, so each ask is sent from another thread. */
@Tag("real-time")
@Tag("extended")
class ApiTracingTest {
    private static final Traces TRACES = new Traces(Sampler.parentBased(Sampler.alwaysOn()));
    private static final String CALLER_SPAN = "00f067aa0ba902b7";
    private static final String SOME_TRACE = "4bf92f3577b34da6a3ce929d0e0e4736";

    private static Node node;

    private final String trace = UUID.randomUUID().toString().replace("-", "");
    private final String traceparent = "00-" + trace + "-" + CALLER_SPAN + "-01";

    @BeforeAll
    static void start(@TempDir Path data) {
        node = Node.named("traced-api")
                .data(data)
                .shards(8)
                .entity(Purse.class, Purse::new)
                .api(api -> api.expose(Purse.class, Purse.Add.class).authorize(call -> true))
                .start();
        MusterTracing.start(node, TRACES.registry());
        node.entity(Purse.class, "p").await(new Purse.Get());
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"Idempotency-Key", "X-No-Key"})
    void the_span_of_the_caller_is_the_parent_of_the_ask(String header) {
        add(Map.of("traceparent", List.of(traceparent), "tracestate", List.of("a=1", "b=2"), header, List.of(trace)));

        assertThat(TRACES.paths(trace))
                .containsExactly(
                        "ask Purse.Add",
                        "ask Purse.Add > handle Purse.Add",
                        "ask Purse.Add > handle Purse.Add > persist Purse.Add");
        assertThat(TRACES.of(trace))
                .allSatisfy(
                        span -> assertThat(span.getSpanContext().getTraceState().asMap())
                                .isEqualTo(Map.of("a", "1", "b", "2")))
                .filteredOn(span -> span.getName().startsWith("ask"))
                .extracting(SpanData::getParentSpanId)
                .containsExactly(CALLER_SPAN);
    }

    @Test
    void the_span_of_the_web_server_takes_precedence_over_the_header() {
        String serverTrace = TRACES.begin(() -> add(Map.of("traceparent", List.of(traceparent))));

        assertThat(TRACES.paths(serverTrace)).contains("root > ask Purse.Add > handle Purse.Add");
        assertThat(TRACES.of(trace)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"no equals sign", "a=\u00e4"})
    void a_malformed_tracestate_is_dropped(String state) {
        add(Map.of("traceparent", List.of(traceparent), "tracestate", List.of(state)));

        assertThat(TRACES.of(trace))
                .hasSize(3)
                .allMatch(span -> span.getSpanContext().getTraceState().isEmpty());
    }

    @Test
    void a_later_version_of_the_header_is_read_as_far_as_it_is_known() {
        add(Map.of("traceparent", List.of("01-" + trace + "-" + CALLER_SPAN + "-03-more")));

        assertThat(TRACES.paths(trace)).contains("ask Purse.Add > handle Purse.Add");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "nonsense",
                "00-" + SOME_TRACE + "-" + CALLER_SPAN + "-00",
                "00-" + SOME_TRACE + "-" + CALLER_SPAN + "-01-more",
                "ff-" + SOME_TRACE + "-" + CALLER_SPAN + "-01",
                "00-" + SOME_TRACE + "-0000000000000000-01",
                "00-00000000000000000000000000000000-" + CALLER_SPAN + "-01",
                "00-4BF92F3577B34DA6A3CE929D0E0E4736-" + CALLER_SPAN + "-01"
            })
    void a_malformed_or_unsampled_traceparent_creates_no_span(String header) {
        int before = TRACES.all().size();

        add(Map.of("traceparent", List.of(header)));

        assertThat(TRACES.all()).hasSize(before);
    }

    private static void add(Map<String, List<String>> headers) {
        Map<String, List<String>> all = new HashMap<>(headers);
        all.put("Content-Type", List.of("application/json"));
        Caller caller = Caller.of(InetAddress.getLoopbackAddress(), all);
        ApiResponse response = node.apiHandler()
                .orElseThrow()
                .handle(new ApiRequest("POST", "/entities/Purse/p/Add", "", caller, "{\"cents\":1}".getBytes(UTF_8)))
                .toCompletableFuture()
                .join();
        assertThat(response.status()).isEqualTo(200);
    }
}
