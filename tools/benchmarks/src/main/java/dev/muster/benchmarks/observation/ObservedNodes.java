package dev.muster.benchmarks.observation;

import dev.muster.benchmarks.delivery.Purse;
import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.HostMachine;
import dev.muster.benchmarks.process.NamedValues;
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

/**
 * The child JVM of the {@code observation} case: one or two nodes whose entities are asked from a single thread. Spans
 * are created with the OpenTelemetry SDK but not exported.
 */
public final class ObservedNodes {
    private static final int ENTITIES = 200;
    private static final int MAX_IN_FLIGHT = 5 * ENTITIES;
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration ROUND_DURATION = Duration.ofSeconds(1);
    /** Gives the node's adaptive sampling time to determine how many steps it can time. */
    private static final Duration WARM_UP_DURATION = Duration.ofMillis(600);

    private final List<Node> nodes = new ArrayList<>();
    private final List<EntityRef<Purse>> purses = new ArrayList<>();
    private final Request<Purse, Long> request;

    private ObservedNodes(Path data, String mode) {
        request = mode.equals("stored") ? new Purse.Move(1) : new Purse.Count();
        Node.Builder builder = Node.named("bench")
                .data(data)
                .entity(Purse.class, Purse::new, EntitySettings.defaults().withAskTimeout(ASK_TIMEOUT));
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

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        NamedValues params = NamedValues.parse(arguments[0]);
        ChildCommandServer.serve(() -> {
            ObservedNodes nodes = new ObservedNodes(Path.of(params.getString("data")), params.getString("mode"));
            return new ChildCommandServer().on("ask", request -> nodes.runRound(request.getString("subject")));
        });
    }

    private NamedValues runRound(String subject) throws Exception {
        if (subject.equals("off")) {
            return measureAsks();
        }
        boolean isSampled = subject.equals("sampled");
        SpanCounter spans = new SpanCounter();
        ObservationRegistry observations =
                createTracingRegistry(isSampled ? Sampler.alwaysOn() : Sampler.alwaysOff(), spans);
        List<AutoCloseable> instrumentation = new ArrayList<>();
        for (Node node : nodes) {
            MusterMetrics metrics = new MusterMetrics(node);
            metrics.bindTo(new PrometheusMeterRegistry(PrometheusConfig.DEFAULT));
            instrumentation.addAll(List.of(metrics, MusterTracing.start(node, observations)));
        }
        Supplier<NamedValues> asks = this::measureAsks;
        NamedValues result = subject.equals("on")
                ? asks.get()
                : Observation.createNotStarted("root", observations).observe(asks);
        for (AutoCloseable instrument : instrumentation) {
            instrument.close();
        }
        if (isSampled ? spans.ended() < result.getInt("asks") : spans.ended() > 0) {
            throw new IllegalStateException("the subject " + subject + " recorded " + spans.ended() + " spans for "
                    + result.getInt("asks") + " asks");
        }
        return result;
    }

    private NamedValues measureAsks() {
        sendAsksFor(WARM_UP_DURATION);
        long cpuBefore = HostMachine.processCpuNanos();
        long startNanos = System.nanoTime();
        long count = sendAsksFor(ROUND_DURATION);
        return NamedValues.empty()
                .with("asks", count)
                .with("rate", count / ((System.nanoTime() - startNanos) / 1e9))
                .with("cpu", (HostMachine.processCpuNanos() - cpuBefore) / 1e3 / count);
    }

    private long sendAsksFor(Duration duration) {
        long endNanos = System.nanoTime() + duration.toNanos();
        List<CompletableFuture<Long>> pending = new ArrayList<>(MAX_IN_FLIGHT);
        long count = 0;
        while (System.nanoTime() - endNanos < 0) {
            for (int index = 0; index < MAX_IN_FLIGHT; index++) {
                pending.add(purses.get(index % ENTITIES).ask(request).toCompletableFuture());
            }
            pending.forEach(CompletableFuture::join);
            pending.clear();
            count += MAX_IN_FLIGHT;
        }
        return count;
    }

    private static ObservationRegistry createTracingRegistry(Sampler sampler, SpanCounter spans) {
        Tracer otel = SdkTracerProvider.builder()
                .setSampler(sampler)
                .addSpanProcessor(spans)
                .build()
                .get("bench");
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
