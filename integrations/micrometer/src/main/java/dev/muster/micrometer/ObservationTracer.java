package dev.muster.micrometer;

import dev.muster.entities.foundation.observation.EntityStep;
import dev.muster.entities.foundation.observation.TraceContext;
import dev.muster.entities.foundation.observation.Tracer;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import io.micrometer.tracing.handler.TracingObservationHandler.TracingContext;
import org.jspecify.annotations.Nullable;

/**
 * Creates a Micrometer observation for each traced entity operation. The registry's handlers turn the observations into
 * spans, and inject and extract the W3C trace headers. Thread safe.
 */
final class ObservationTracer implements Tracer {
    private static final String OBSERVATION_NAME = "muster.span";
    private static final String TRACEPARENT_HEADER = "traceparent";
    private static final String TRACESTATE_HEADER = "tracestate";

    private final ObservationRegistry registry;
    private final String nodeAddress;
    /** Loaded eagerly, so that a missing Micrometer Tracing dependency fails at startup instead of during an ask. */
    private final Class<TracingContext> tracingKey = TracingContext.class;

    ObservationTracer(ObservationRegistry registry, String nodeAddress) {
        this.registry = registry;
        this.nodeAddress = nodeAddress;
    }

    /**
     * Returns false for an unsampled trace, because its spans would cost as much as sampled ones and never be exported.
     */
    @Override
    public boolean isInTrace() {
        Observation current = registry.getCurrentObservation();
        if (current == null || current.isNoop()) {
            return false;
        }
        TracingContext tracing = current.getContextView().get(tracingKey);
        return tracing == null
                || tracing.getSpan() == null
                || !Boolean.FALSE.equals(tracing.getSpan().context().sampled());
    }

    @Override
    public Span startSpan(EntityStep step) {
        return startSenderSpan(step, registry.getCurrentObservation());
    }

    @Override
    public Span startSpanFromContext(EntityStep step, String context) {
        return new ObservedSpan(startReceiverObservation(step, context), null, new TraceHeaders());
    }

    @Override
    public @Nullable Parent captureParent(String callerContext) {
        Observation current = registry.getCurrentObservation();
        if (current != null && !current.isNoop()) {
            return isInTrace() ? step -> startSenderSpan(step, current) : null;
        }
        return callerContext.isEmpty() ? null : step -> startSpanForCaller(step, callerContext);
    }

    /**
     * Starts a span that both continues a remote trace and is propagated. Micrometer's handlers do only one or the
     * other for an observation, so this method builds the outgoing headers itself.
     */
    private Span startSpanForCaller(EntityStep step, String callerContext) {
        Observation observation = startReceiverObservation(step, callerContext);
        TracingContext tracing = observation.getContextView().get(tracingKey);
        io.micrometer.tracing.Span span = tracing == null ? null : tracing.getSpan();
        TraceHeaders traceHeaders = new TraceHeaders();
        if (span != null && Boolean.TRUE.equals(span.context().sampled())) {
            // Brave shortens a trace id whose upper half is zero.
            String traceId =
                    "0".repeat(Math.max(0, 32 - span.context().traceId().length()))
                            + span.context().traceId();
            traceHeaders.parent = "00-" + traceId + "-" + span.context().spanId() + "-01";
            traceHeaders.state = TraceContext.tracestateOf(callerContext);
        }
        return new ObservedSpan(observation, null, traceHeaders);
    }

    private Observation startReceiverObservation(EntityStep step, String context) {
        ReceiverContext<String> receiverContext = new ReceiverContext<>(ObservationTracer::extractHeader, Kind.SERVER);
        receiverContext.setCarrier(context);
        return startObservation(step, receiverContext, null);
    }

    private Span startSenderSpan(EntityStep step, @Nullable Observation parent) {
        TraceHeaders traceHeaders = new TraceHeaders();
        SenderContext<TraceHeaders> sending = new SenderContext<>(
                (carrier, name, value) -> traceHeaders.set(name, value),
                step.kind() == EntityStep.Kind.TELL ? Kind.PRODUCER : Kind.CLIENT);
        sending.setCarrier(traceHeaders);
        return new ObservedSpan(startObservation(step, sending, parent), parent, traceHeaders);
    }

    /**
     * Every observation has the same set of low-cardinality keys, because a registry may create timers from them, and
     * timers of one name must have the same tag keys.
     */
    private Observation startObservation(EntityStep step, Observation.Context context, @Nullable Observation parent) {
        String subject =
                step.requestName().isEmpty() ? step.entityType() : step.entityType() + "." + step.requestName();
        Observation observation = Observation.createNotStarted(OBSERVATION_NAME, () -> context, registry)
                .contextualName(step.kind().label() + " " + subject)
                .lowCardinalityKeyValue("muster.step", step.kind().label())
                .lowCardinalityKeyValue("muster.entity.type", step.entityType())
                .lowCardinalityKeyValue("muster.request", step.requestName())
                .highCardinalityKeyValue("muster.entity.id", step.entityId())
                .highCardinalityKeyValue("muster.node", nodeAddress);
        return (parent == null ? observation : observation.parentObservation(parent)).start();
    }

    private static @Nullable String extractHeader(String context, String name) {
        return switch (name) {
            case TRACEPARENT_HEADER -> TraceContext.traceparentOf(context);
            case TRACESTATE_HEADER -> TraceContext.tracestateOf(context);
            default -> null;
        };
    }

    /** Collects the W3C trace headers that the propagator injects when a span starts. */
    private static final class TraceHeaders {
        private @Nullable String parent;
        private @Nullable String state;

        void set(String name, String value) {
            if (name.equals(TRACEPARENT_HEADER)) {
                parent = value;
            } else if (name.equals(TRACESTATE_HEADER)) {
                state = value;
            }
        }
    }

    private final class ObservedSpan implements Span {
        private final Observation observation;
        private final @Nullable Observation parent;
        private final String context;

        ObservedSpan(Observation observation, @Nullable Observation parent, TraceHeaders traceHeaders) {
            this.observation = observation;
            this.parent = parent;
            this.context = TraceContext.fromHeaders(traceHeaders.parent, traceHeaders.state);
        }

        @Override
        public String traceContext() {
            return context;
        }

        @Override
        public Span startChild(EntityStep step) {
            return startSenderSpan(step, observation);
        }

        @Override
        public Runnable enter() {
            return observation.openScope()::close;
        }

        @Override
        public Runnable enterParent() {
            return parent == null ? () -> {} : parent.openScope()::close;
        }

        /** A rejection is a regular reply, so it does not mark the span as failed. */
        @Override
        public void end(EntityStep.Result result, @Nullable Throwable failure) {
            if (failure != null && result != EntityStep.Result.REJECTED) {
                observation.error(failure);
            }
            observation.highCardinalityKeyValue("muster.result", result.label()).stop();
        }
    }
}
