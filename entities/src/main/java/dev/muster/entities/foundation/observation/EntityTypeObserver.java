package dev.muster.entities.foundation.observation;

import dev.muster.entities.foundation.observation.EntityStep.Kind;
import dev.muster.sharding.RequestContext;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Starts the {@link ObservedActivity} for each step of one entity type. The {@code start} methods return null if the
 * step is neither timed nor traced, which is the common case. Thread safe.
 */
public final class EntityTypeObserver {
    /** The limit applies to each kind of step separately. */
    private static final int MAX_TIMED_PER_SECOND = 20_000;

    private final Observers observers;
    private final String entityType;
    private final AdaptiveSampler askSampler = new AdaptiveSampler(1, MAX_TIMED_PER_SECOND);
    private final AdaptiveSampler handleSampler = new AdaptiveSampler(1, MAX_TIMED_PER_SECOND);
    private final AdaptiveSampler recoverySampler = new AdaptiveSampler(1, MAX_TIMED_PER_SECOND);

    EntityTypeObserver(Observers observers, String entityType) {
        this.observers = observers;
        this.entityType = entityType;
    }

    /** Starts observing an ask that the current thread sends. */
    public @Nullable ObservedActivity startAsk(String entityId, Class<?> requestClass) {
        return startSenderActivity(Kind.ASK, entityId, requestClass, nextSampleWeight(askSampler));
    }

    /** Starts observing an ask whose span is a child of {@code parent}. It has no span if that is null. */
    public @Nullable ObservedActivity startAsk(String entityId, Class<?> requestClass, Tracer.@Nullable Parent parent) {
        int weight = nextSampleWeight(askSampler);
        if (weight == 0 && parent == null) {
            return null;
        }
        EntityStep step = new EntityStep(Kind.ASK, entityType, entityId, requestClass.getSimpleName());
        return new ObservedActivity(observers, step, weight, () -> parent == null ? null : parent.startChild(step));
    }

    /**
     * Records a span for a one-way message that the current thread sends, and returns the trace context to attach to
     * the message.
     */
    public String traceTell(String entityId, Class<?> requestClass) {
        ObservedActivity activity = startSenderActivity(Kind.TELL, entityId, requestClass, 0);
        if (activity == null) {
            return TraceContext.NONE;
        }
        activity.end(EntityStep.Result.SUCCESS, null);
        return activity.traceContext();
    }

    /** Starts observing the handling of a request, continuing the trace context that came with it. */
    public @Nullable ObservedActivity startHandling(String entityId, Class<?> requestClass, String traceContext) {
        return startReceiverActivity(
                Kind.HANDLE, entityId, requestClass, nextSampleWeight(handleSampler), traceContext);
    }

    /** Starts observing an entity's recovery, continuing the trace context of the request that triggered it. */
    public @Nullable ObservedActivity startRecovery(String entityId, String traceContext) {
        return startReceiverActivity(Kind.RECOVER, entityId, null, nextSampleWeight(recoverySampler), traceContext);
    }

    /** Runs code with a request context as the current one, and with its logged keys in the MDC. */
    public <T extends @Nullable Object> T runInContext(RequestContext context, Supplier<T> code) {
        return EntityMdc.runWith(context, observers.loggedContextKeys(), code);
    }

    /** Records the duration of a shard hand-off that has completed or was abandoned. */
    public void recordHandOff(EntityStep.Result result, long durationNanos) {
        observers.record(
                new EntityStep(Kind.HAND_OFF, entityType, "", ""), result, durationNanos, StepRecorder.NO_SIZE, 1);
    }

    void adaptSamplingRates(long elapsedNanos) {
        askSampler.adaptToLoad(elapsedNanos);
        handleSampler.adaptToLoad(elapsedNanos);
        recoverySampler.adaptToLoad(elapsedNanos);
    }

    private int nextSampleWeight(AdaptiveSampler sampler) {
        return observers.isTiming() ? sampler.nextSampleWeight() : 0;
    }

    private @Nullable ObservedActivity startSenderActivity(
            Kind kind, String entityId, Class<?> requestClass, int weight) {
        Tracer tracer = observers.isInTrace() ? observers.tracer() : null;
        if (weight == 0 && tracer == null) {
            return null;
        }
        EntityStep step = new EntityStep(kind, entityType, entityId, requestClass.getSimpleName());
        return new ObservedActivity(observers, step, weight, () -> tracer == null ? null : tracer.startSpan(step));
    }

    private @Nullable ObservedActivity startReceiverActivity(
            Kind kind, String entityId, @Nullable Class<?> requestClass, int weight, String traceContext) {
        Tracer tracer = traceContext.isEmpty() ? null : observers.tracer();
        if (weight == 0 && tracer == null) {
            return null;
        }
        EntityStep step =
                new EntityStep(kind, entityType, entityId, requestClass == null ? "" : requestClass.getSimpleName());
        return new ObservedActivity(
                observers, step, weight, () -> tracer == null ? null : tracer.startSpanFromContext(step, traceContext));
    }
}
