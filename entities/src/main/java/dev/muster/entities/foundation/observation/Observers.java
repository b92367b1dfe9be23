package dev.muster.entities.foundation.observation;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.threads.ApplicationCode;
import dev.muster.membership.threads.PerSystemExtensionId;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;
import org.jspecify.annotations.Nullable;

/**
 * A Pekko extension that holds the metric recorders and the tracer that observe a node's entities. They can be added
 * and removed at any time, and nothing is measured while there are none. Thread safe.
 */
public final class Observers implements Extension {
    private static final PerSystemExtensionId<Observers> ID = new PerSystemExtensionId<>(system -> {
        EntityMdc.hookIntoLogback();
        return new Observers(
                EntityMdc.readLoggedKeys(system.settings().config()),
                thrown -> ApplicationCode.of(system).logFailure("A metric recorder or tracer", thrown));
    });

    private final Map<String, EntityTypeObserver> observersByType = new ConcurrentHashMap<>();
    private final List<StepRecorder> recorders = new CopyOnWriteArrayList<>();
    private final Consumer<Throwable> onFailure;
    private final List<String> loggedContextKeys;
    private volatile boolean isTiming;
    private volatile @Nullable Tracer tracer;

    @GuardedBy("this")
    private long lastTickNanos = System.nanoTime();

    Observers(List<String> loggedContextKeys, Consumer<Throwable> onFailure) {
        this.onFailure = onFailure;
        this.loggedContextKeys = loggedContextKeys;
    }

    public static Observers of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Returns the observer to which the entities of a type report their steps. */
    public EntityTypeObserver forEntityType(String entityType) {
        return observersByType.computeIfAbsent(entityType, name -> new EntityTypeObserver(this, name));
    }

    /** Adds a recorder, which receives the timings of steps from now on. */
    public synchronized void addRecorder(StepRecorder recorder) {
        recorders.add(recorder);
        isTiming = true;
    }

    public synchronized void removeRecorder(StepRecorder recorder) {
        recorders.remove(recorder);
        isTiming = !recorders.isEmpty();
    }

    /**
     * Sets the tracer that creates spans from now on.
     *
     * @throws IllegalStateException if the node already has a tracer
     */
    public synchronized void addTracer(Tracer newTracer) {
        if (tracer != null) {
            throw new IllegalStateException("tracing is already enabled on this node");
        }
        tracer = newTracer;
    }

    public synchronized void removeTracer(Tracer oldTracer) {
        if (oldTracer.equals(tracer)) {
            tracer = null;
        }
    }

    /**
     * Returns the parent for the spans of a request from outside the cluster, or null if it is not traced. Call this on
     * the thread that received the request. Malformed headers are ignored. See {@link Tracer#captureParent}.
     */
    public Tracer.@Nullable Parent captureParent(@Nullable String traceparent, @Nullable String tracestate) {
        Tracer currentTracer = tracer;
        if (currentTracer == null) {
            return null;
        }
        try {
            return currentTracer.captureParent(TraceContext.fromCallerHeaders(traceparent, tracestate));
        } catch (Throwable e) {
            onObserverFailure(e);
            return null;
        }
    }

    /** Adapts the sampling rates of all entity types to the recent load. Called periodically. */
    public synchronized void tick(long nowNanos) {
        long elapsedNanos = nowNanos - lastTickNanos;
        lastTickNanos = nowNanos;
        observersByType.values().forEach(type -> type.adaptSamplingRates(elapsedNanos));
    }

    List<String> loggedContextKeys() {
        return loggedContextKeys;
    }

    boolean isTiming() {
        return isTiming;
    }

    /**
     * Returns whether the current thread is in a sampled trace. Every request calls this. It is a separate method
     * because the JIT does not inline {@link #tracer} until a tracer class has been loaded.
     */
    boolean isInTrace() {
        Tracer currentTracer = tracer;
        try {
            return currentTracer != null && currentTracer.isInTrace();
        } catch (Throwable e) {
            onObserverFailure(e);
            return false;
        }
    }

    @Nullable
    Tracer tracer() {
        return tracer;
    }

    void record(EntityStep step, EntityStep.Result result, long durationNanos, int bytes, int sampleWeight) {
        for (StepRecorder recorder : recorders) {
            try {
                recorder.record(step, result, durationNanos, bytes, sampleWeight);
            } catch (Throwable e) {
                onObserverFailure(e);
            }
        }
    }

    /** Logs what a recorder or tracer has thrown, which must never fail a request. */
    void onObserverFailure(Throwable thrown) {
        onFailure.accept(thrown);
    }
}
