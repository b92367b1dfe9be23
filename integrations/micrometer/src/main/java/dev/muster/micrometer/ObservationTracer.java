package dev.muster.micrometer;

import dev.muster.sharding.observation.Step;
import dev.muster.sharding.observation.TraceContext;
import dev.muster.sharding.observation.Tracer;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import io.micrometer.tracing.handler.TracingObservationHandler.TracingContext;
import org.jspecify.annotations.Nullable;

/** Makes an observation of each step. The registry's handlers make spans of them, and write and read the headers. Thread safe. */
final class ObservationTracer implements Tracer {
    private static final String NAME = "muster.span";
    private static final String PARENT = "traceparent";
    private static final String STATE = "tracestate";

    private final ObservationRegistry registry;
    private final String node;
    /** Loaded at once, so that it is the start that fails without Micrometer Tracing, and no ask. */
    private final Class<TracingContext> tracingKey = TracingContext.class;

    ObservationTracer(ObservationRegistry registry, String node) {
        this.registry = registry;
        this.node = node;
    }

    /** Spans of a trace that is not sampled would cost as much as others, for nobody. */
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
    public Span begin(Step step) {
        return sending(step, registry.getCurrentObservation());
    }

    @Override
    public Span resume(Step step, String context) {
        ReceiverContext<String> receiving = new ReceiverContext<>(ObservationTracer::header, Kind.SERVER);
        receiving.setCarrier(context);
        return new ObservedSpan(started(step, receiving, null), null, new Headers());
    }

    private Span sending(Step step, @Nullable Observation parent) {
        Headers headers = new Headers();
        SenderContext<Headers> sending = new SenderContext<>(
                (carrier, name, value) -> headers.set(name, value),
                step.kind() == Step.Kind.TELL ? Kind.PRODUCER : Kind.CLIENT);
        sending.setCarrier(headers);
        return new ObservedSpan(started(step, sending, parent), parent, headers);
    }

    /** All have the same keys of low cardinality, as a registry may make timers of them. */
    private Observation started(Step step, Observation.Context context, @Nullable Observation parent) {
        String subject = step.request().isEmpty() ? step.entityType() : step.entityType() + "." + step.request();
        Observation observation = Observation.createNotStarted(NAME, () -> context, registry)
                .contextualName(step.kind().label() + " " + subject)
                .lowCardinalityKeyValue("muster.step", step.kind().label())
                .lowCardinalityKeyValue("muster.entity.type", step.entityType())
                .lowCardinalityKeyValue("muster.request", step.request())
                .highCardinalityKeyValue("muster.entity.id", step.entityId())
                .highCardinalityKeyValue("muster.node", node);
        return (parent == null ? observation : observation.parentObservation(parent)).start();
    }

    private static @Nullable String header(String context, String name) {
        return switch (name) {
            case PARENT -> TraceContext.parent(context);
            case STATE -> TraceContext.state(context);
            default -> null;
        };
    }

    /** What the propagator writes as a span starts. */
    private static final class Headers {
        private @Nullable String parent;
        private @Nullable String state;

        void set(String name, String value) {
            if (name.equals(PARENT)) {
                parent = value;
            } else if (name.equals(STATE)) {
                state = value;
            }
        }
    }

    private final class ObservedSpan implements Span {
        private final Observation observation;
        private final @Nullable Observation parent;
        private final String context;

        ObservedSpan(Observation observation, @Nullable Observation parent, Headers headers) {
            this.observation = observation;
            this.parent = parent;
            this.context = TraceContext.of(headers.parent, headers.state);
        }

        @Override
        public String context() {
            return context;
        }

        @Override
        public Span child(Step step) {
            return sending(step, observation);
        }

        @Override
        public Runnable enter() {
            return observation.openScope()::close;
        }

        @Override
        public Runnable enterParent() {
            return parent == null ? () -> {} : parent.openScope()::close;
        }

        /** A rejection is an answer, and no error. */
        @Override
        public void end(Step.Result result, @Nullable Throwable failure) {
            if (failure != null && result != Step.Result.REJECTED) {
                observation.error(failure);
            }
            observation.highCardinalityKeyValue("muster.result", result.label()).stop();
        }
    }
}
