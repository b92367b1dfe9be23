package dev.muster.micrometer;

import static io.opentelemetry.api.common.AttributeKey.stringKey;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.micrometer.Purse.Add;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Workflow;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("extended")
class MusterTracingTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final Traces TRACES = new Traces(Sampler.alwaysOn());
    private static final AtomicInteger IDS = new AtomicInteger();

    private static Node here;
    private static Node there;

    static final class Order extends Workflow<Order, Order.Plan> {
        record Plan(String purse) {}

        Order() {
            step("take", plan -> ask(Purse.class, plan.purse(), new Add(1)));
            step("wait", plan -> pause(Duration.ofMillis(1)));
            step(
                    "ship",
                    plan -> call(key -> {
                        Observation.createNotStarted("shipping", TRACES.registry())
                                .observe(() -> {});
                        return CompletableFuture.completedFuture(key);
                    }));
        }
    }

    @BeforeAll
    static void start(@TempDir Path data) {
        here = builder(data).start();
        there = builder(data).seeds(here.self().node().address()).start();
        await().atMost(PATIENCE).until(() -> there.readiness().faults().isEmpty());
        MusterTracing.start(here, TRACES.registry());
        MusterTracing.start(there, TRACES.registry());
    }

    private static Node.Builder builder(Path data) {
        EntitySettings patient = EntitySettings.defaults().withAskTimeout(PATIENCE);
        return Node.named("traced")
                .data(data)
                .shards(8)
                .entity(Purse.class, Purse::new, patient)
                .entity(Order.class, Order::new, patient);
    }

    @AfterAll
    static void stop() {
        there.close();
        here.close();
    }

    @Test
    void a_trace_shows_the_caller_target_node_and_duration_of_each_ask() {
        EntityRef<Purse> purse = purseOf(there);

        String trace = TRACES.begin(() -> purse.await(new Add(5)));

        assertThat(TRACES.paths(trace))
                .containsExactly(
                        "root",
                        "root > ask Purse.Add",
                        "root > ask Purse.Add > handle Purse.Add",
                        "root > ask Purse.Add > handle Purse.Add > persist Purse.Add");
        SpanData ask = span(trace, "ask Purse.Add");
        SpanData handle = span(trace, "handle Purse.Add");
        assertThat(attribute(ask, "muster.node")).isEqualTo(here.self().node().address());
        assertThat(attribute(handle, "muster.node"))
                .isEqualTo(there.self().node().address());
        assertThat(attribute(handle, "muster.entity.id")).isEqualTo(purse.id());
        assertThat(nanos(ask)).isGreaterThan(nanos(handle));
        assertThat(nanos(handle)).isGreaterThan(nanos(span(trace, "persist Purse.Add")));
    }

    @Test
    void the_trace_of_an_activating_request_includes_the_recovery() {
        String trace = TRACES.begin(() -> here.entity(Purse.class, "new").await(new Purse.Get()));

        assertThat(TRACES.paths(trace)).contains("root > ask Purse.Get > recover Purse");
    }

    @Test
    void a_trace_propagates_through_a_tell_and_an_idempotent_request() {
        EntityRef<Purse> purse = purseOf(there);

        String trace = TRACES.begin(() -> {
            purse.tell(new Purse.Get());
            purse.once("key").await(new Add(1));
        });

        awaitPath(trace, "root > tell Purse.Get > handle Purse.Get");
        awaitPath(trace, "root > ask Purse.Add > handle Purse.Add > persist Purse.Add");
    }

    @Test
    void a_trace_propagates_through_an_outbox_message() {
        EntityRef<Purse> payer = purseOf(here);
        String payee = purseOf(there).id();

        String trace = TRACES.begin(() -> payer.await(new Purse.Pay(payee)));

        awaitPath(trace, "root > ask Purse.Pay > handle Purse.Pay > persist Purse.Pay > handle Purse.Add");
    }

    @Test
    void nested_asks_pipes_and_caller_callbacks_stay_in_the_trace() {
        EntityRef<Purse> purse = purseOf(there);
        String other = purseOf(here).id();

        String trace = TRACES.begin(() -> purse.ask(new Purse.Copy(other))
                .thenCompose(done -> purse.ask(new Purse.Get()))
                .toCompletableFuture()
                .join());

        String copy = "root > ask Purse.Copy > handle Purse.Copy > ";
        awaitPath(trace, copy + "ask Purse.Get > handle Purse.Get");
        awaitPath(trace, copy + "pipe Purse.Copy > handle Purse.Piped > persist Purse.Piped");
        awaitPath(trace, "root > ask Purse.Get > handle Purse.Get");
    }

    @Test
    void all_steps_of_a_workflow_are_in_the_trace_that_started_it() {
        String purse = purseOf(there).id();

        String trace = TRACES.begin(() -> here.entity(Order.class, "17").await(Order.start(new Order.Plan(purse))));

        String started = "root > ask Order.Start > handle Order.Start > persist Order.Start > ";
        awaitPath(trace, started + "handle Purse.Add");
        awaitPath(
                trace,
                started + "handle Order.Answer > persist Order.Answer > handle Order.Due > pipe Order.Due > shipping");
    }

    @Test
    void a_failure_marks_the_span_as_an_error_but_a_rejection_does_not() {
        EntityRef<Purse> purse = purseOf(there);

        String trace = TRACES.begin(() -> {
            assertThatThrownBy(() -> purse.await(new Add(0))).isInstanceOf(RequestRejected.class);
            assertThatThrownBy(() -> purse.await(new Purse.Break())).isInstanceOf(EntityFailed.class);
        });

        assertThat(attribute(span(trace, "ask Purse.Add"), "muster.result")).isEqualTo("rejected");
        assertThat(span(trace, "ask Purse.Add").getStatus().getStatusCode()).isNotEqualTo(StatusCode.ERROR);
        assertThat(span(trace, "ask Purse.Break").getStatus().getStatusCode()).isEqualTo(StatusCode.ERROR);
        assertThat(span(trace, "handle Purse.Break").getEvents().toString()).contains("as it was asked to");
    }

    @Test
    void a_request_outside_a_trace_creates_no_span() {
        EntityRef<Purse> purse = purseOf(there);

        purse.await(new Add(1));

        assertThat(TRACES.all()).noneMatch(span -> purse.id().equals(attribute(span, "muster.entity.id")));
    }

    @Test
    void an_unsampled_trace_creates_no_observation(@TempDir Path data) {
        Traces unsampled = new Traces(Sampler.alwaysOff());
        List<String> begun = new CopyOnWriteArrayList<>();
        unsampled.registry().observationConfig().observationPredicate((name, context) -> begun.add(name));
        try (Node node = builder(data).start()) {
            MusterTracing.start(node, unsampled.registry());

            unsampled.begin(() -> node.entity(Purse.class, "a").await(new Add(5)));
        }

        assertThat(begun).containsExactly("root");
    }

    @Test
    @Tag("slow")
    void a_reminder_keeps_its_trace_across_a_full_cluster_restart(@TempDir Path data) {
        assertThat(remindedAfterRestart(builder(data)))
                .contains(
                        "root > ask Purse.AddLater > handle Purse.AddLater > persist Purse.AddLater > handle Purse.Add");
    }

    /**
     * Returns the span paths of a trace whose reminder fires after a restart. Doubles the delay and retries until the
     * node has restarted before the reminder is due.
     */
    private static Iterable<String> remindedAfterRestart(Node.Builder builder) {
        for (long millis = 4000; ; millis *= 2) {
            Purse.AddLater later = new Purse.AddLater(millis);
            String id = "reminded-" + millis;
            long dueMillis = System.currentTimeMillis() + millis;
            String trace;
            try (Node node = builder.start()) {
                MusterTracing.start(node, TRACES.registry());
                trace = TRACES.begin(() -> node.entity(Purse.class, id).await(later));
            }
            try (Node node = builder.start()) {
                MusterTracing.start(node, TRACES.registry());
                if (System.currentTimeMillis() < dueMillis) {
                    await().atMost(PATIENCE)
                            .until(() -> node.entity(Purse.class, id).await(new Purse.Get()) == 1);
                    return TRACES.paths(trace);
                }
            }
        }
    }

    @Test
    void a_throwing_observation_handler_does_not_fail_the_request(@TempDir Path data) {
        ObservationRegistry broken = ObservationRegistry.create();
        AtomicInteger thrown = new AtomicInteger();
        broken.observationConfig().observationHandler(new ObservationHandler<>() {
            @Override
            public boolean supportsContext(Observation.Context context) {
                return "muster.span".equals(context.getName());
            }

            @Override
            public void onStop(Observation.Context context) {
                throw new IllegalStateException("broken " + thrown.incrementAndGet());
            }
        });
        try (Node node = builder(data).start()) {
            MusterTracing.start(node, broken);

            Long sum = Observation.createNotStarted("root", broken)
                    .observe(() -> node.entity(Purse.class, "a").await(new Add(5)));

            assertThat(sum).isEqualTo(5);
            assertThat(thrown).hasPositiveValue();
        }
    }

    /** Returns a reference, obtained from {@code here}, to a new purse that is active on {@code owner}. */
    private static EntityRef<Purse> purseOf(Node owner) {
        while (true) {
            EntityRef<Purse> purse = here.entity(Purse.class, "purse-" + IDS.incrementAndGet());
            purse.await(new Purse.Get());
            if (here.where(Purse.class, purse.id())
                    .toCompletableFuture()
                    .join()
                    .equals(Optional.of(owner.self().node()))) {
                return purse;
            }
        }
    }

    private static void awaitPath(String trace, String path) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(TRACES.paths(trace)).contains(path));
    }

    private static SpanData span(String trace, String name) {
        return TRACES.of(trace).stream()
                .filter(span -> span.getName().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private static String attribute(SpanData span, String key) {
        return span.getAttributes().get(stringKey(key));
    }

    private static long nanos(SpanData span) {
        return span.getEndEpochNanos() - span.getStartEpochNanos();
    }
}
