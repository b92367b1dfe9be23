package dev.muster.sharding.observation;

import dev.muster.sharding.observation.Step.Kind;
import org.jspecify.annotations.Nullable;

/** Begins the activities of one entity type. Each is null if it is neither timed nor part of a trace, as most are. Thread safe. */
public final class TypeObserver {
    /** Of each kind of step. */
    private static final int MOST_TIMED_PER_SECOND = 20_000;

    private final Observers observers;
    private final String entityType;
    private final Sampling asks = new Sampling(1, MOST_TIMED_PER_SECOND);
    private final Sampling handlings = new Sampling(1, MOST_TIMED_PER_SECOND);
    private final Sampling recoveries = new Sampling(1, MOST_TIMED_PER_SECOND);

    TypeObserver(Observers observers, String entityType) {
        this.observers = observers;
        this.entityType = entityType;
    }

    /** This thread asks an entity. */
    public @Nullable Activity ask(String entityId, Class<?> request) {
        return sent(Kind.ASK, entityId, request, weight(asks));
    }

    /** This thread tells an entity something; returns the trace context that goes with it. */
    public String tell(String entityId, Class<?> request) {
        Activity told = sent(Kind.TELL, entityId, request, 0);
        if (told == null) {
            return TraceContext.NONE;
        }
        told.end(Step.Result.SUCCESS, null);
        return told.context();
    }

    /** An entity takes a request that came with a trace context. */
    public @Nullable Activity handle(String entityId, Class<?> request, String context) {
        return received(Kind.HANDLE, entityId, request, weight(handlings), context);
    }

    /** An entity is read from the store, because of a request that came with a trace context. */
    public @Nullable Activity recover(String entityId, String context) {
        return received(Kind.RECOVER, entityId, null, weight(recoveries), context);
    }

    /** A shard has been handed off, or that has been given up. */
    public void handedOff(Step.Result result, long nanos) {
        observers.record(new Step(Kind.HAND_OFF, entityType, "", ""), result, nanos, Recorder.NO_SIZE, 1);
    }

    void adapt(long elapsedNanos) {
        asks.adapt(elapsedNanos);
        handlings.adapt(elapsedNanos);
        recoveries.adapt(elapsedNanos);
    }

    private int weight(Sampling sampling) {
        return observers.isTiming() ? sampling.next() : 0;
    }

    private @Nullable Activity sent(Kind kind, String entityId, Class<?> request, int weight) {
        Tracer tracer = observers.isInTrace() ? observers.tracer() : null;
        if (weight == 0 && tracer == null) {
            return null;
        }
        Step step = new Step(kind, entityType, entityId, request.getSimpleName());
        return new Activity(observers, step, weight, () -> tracer == null ? null : tracer.begin(step));
    }

    private @Nullable Activity received(
            Kind kind, String entityId, @Nullable Class<?> request, int weight, String context) {
        Tracer tracer = context.isEmpty() ? null : observers.tracer();
        if (weight == 0 && tracer == null) {
            return null;
        }
        Step step = new Step(kind, entityType, entityId, request == null ? "" : request.getSimpleName());
        return new Activity(observers, step, weight, () -> tracer == null ? null : tracer.resume(step, context));
    }
}
