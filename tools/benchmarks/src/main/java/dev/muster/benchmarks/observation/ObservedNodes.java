package dev.muster.benchmarks.observation;

import dev.muster.benchmarks.delivery.Purse;
import dev.muster.benchmarks.process.Commands;
import dev.muster.benchmarks.process.Machine;
import dev.muster.benchmarks.process.Words;
import dev.muster.micrometer.MusterMetrics;
import dev.muster.micrometer.MusterTracing;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Request;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.micrometer.tracing.handler.DefaultTracingObservationHandler;
import io.micrometer.tracing.handler.PropagatingReceiverTracingObservationHandler;
import io.micrometer.tracing.handler.PropagatingSenderTracingObservationHandler;
import io.micrometer.tracing.otel.bridge.OtelCurrentTraceContext;
import io.micrometer.tracing.otel.bridge.OtelPropagator;
import io.micrometer.tracing.otel.bridge.OtelTracer;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** One node, or two in this JVM, whose entities one thread asks. Spans are made by OpenTelemetry's SDK, and not exported. */
public final class ObservedNodes {
    private static final int ENTITIES = 200;
    private static final int AT_ONCE = 5 * ENTITIES;
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration TURN = Duration.ofSeconds(1);
    /** A node needs a moment to find out how many steps it can time. */
    private static final Duration RUN_UP = Duration.ofMillis(600);

    private final List<Node> nodes = new ArrayList<>();
    private final List<EntityRef<Purse>> purses = new ArrayList<>();
    private final Request<Purse, Long> request;

    private ObservedNodes(Path data, String mode) {
        request = mode.equals("stored") ? new Purse.Move(1) : new Purse.Count();
        Node.Builder builder = Node.named("bench")
                .data(data)
                .entity(Purse.class, Purse::new, EntitySettings.defaults().withAskTimeout(PATIENCE));
        Node caller = builder.start();
        nodes.add(caller);
        if (mode.equals("remote")) {
            nodes.add(builder.seeds(caller.self().node().address()).start());
        }
        Node owner = nodes.get(nodes.size() - 1);
        for (int number = 0; purses.size() < ENTITIES; number++) {
            EntityRef<Purse> purse = caller.entity(Purse.class, "p" + number);
            purse.await(new Purse.Count());
            if (caller.where(Purse.class, purse.id())
                    .toCompletableFuture()
                    .join()
                    .equals(Optional.of(owner.self().node()))) {
                purses.add(purse);
            }
        }
    }

    /** Entry point of the child. */
    public static void main(String[] arguments) {
        Words words = Words.parse(arguments[0]);
        Commands.serve(() -> {
            ObservedNodes nodes = new ObservedNodes(Path.of(words.text("data")), words.text("mode"));
            return new Commands().on("ask", order -> nodes.turn(order.text("subject")));
        });
    }

    private Words turn(String subject) throws Exception {
        if (subject.equals("off")) {
            return measured();
        }
        ObservationRegistry observations =
                tracing(subject.equals("sampled") ? Sampler.alwaysOn() : Sampler.alwaysOff());
        List<AutoCloseable> watching = new ArrayList<>();
        for (Node node : nodes) {
            MusterMetrics metrics = new MusterMetrics(node);
            metrics.bindTo(new PrometheusMeterRegistry(PrometheusConfig.DEFAULT));
            watching.addAll(List.of(metrics, MusterTracing.start(node, observations)));
        }
        Supplier<Words> asks = this::measured;
        Words found = subject.equals("on")
                ? asks.get()
                : Observation.createNotStarted("root", observations).observe(asks);
        for (AutoCloseable watcher : watching) {
            watcher.close();
        }
        return found;
    }

    private Words measured() {
        askFor(RUN_UP);
        long cpuBefore = Machine.cpuNanos();
        long beginNanos = System.nanoTime();
        long count = askFor(TURN);
        return Words.none()
                .with("rate", count / ((System.nanoTime() - beginNanos) / 1e9))
                .with("cpu", (Machine.cpuNanos() - cpuBefore) / 1e3 / count);
    }

    private long askFor(Duration time) {
        long endNanos = System.nanoTime() + time.toNanos();
        List<CompletableFuture<Long>> open = new ArrayList<>(AT_ONCE);
        long count = 0;
        while (System.nanoTime() - endNanos < 0) {
            for (int index = 0; index < AT_ONCE; index++) {
                open.add(purses.get(index % ENTITIES).ask(request).toCompletableFuture());
            }
            open.forEach(CompletableFuture::join);
            open.clear();
            count += AT_ONCE;
        }
        return count;
    }

    private static ObservationRegistry tracing(Sampler sampler) {
        Tracer otel = SdkTracerProvider.builder().setSampler(sampler).build().get("bench");
        OtelTracer tracer = new OtelTracer(otel, new OtelCurrentTraceContext(), event -> {});
        OtelPropagator headers =
                new OtelPropagator(ContextPropagators.create(W3CTraceContextPropagator.getInstance()), otel);
        ObservationRegistry registry = ObservationRegistry.create();
        registry.observationConfig()
                .observationHandler(new ObservationHandler.FirstMatchingCompositeObservationHandler(
                        new PropagatingSenderTracingObservationHandler<>(tracer, headers),
                        new PropagatingReceiverTracingObservationHandler<>(tracer, headers),
                        new DefaultTracingObservationHandler(tracer)));
        return registry;
    }
}
