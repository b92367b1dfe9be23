package dev.muster.sharding.observation;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.codec.PerSystemExtensionId;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Who watches the entities of one actor system. They may come and go at any time; without any, nothing is measured. Thread safe. */
public final class Observers implements Extension {
    private static final Logger LOG = OneLineLogger.of(Observers.class);
    private static final PerSystemExtensionId<Observers> ID = new PerSystemExtensionId<>(system -> {
        EntityMdc.hookIntoLogback();
        return new Observers();
    });

    private final Map<String, EntityTypeObserver> observersByType = new ConcurrentHashMap<>();
    private final List<StepRecorder> recorders = new CopyOnWriteArrayList<>();
    private final AtomicBoolean hasLoggedFailure = new AtomicBoolean();
    private volatile boolean isTiming;
    private volatile @Nullable Tracer tracer;
    private long lastTickNanos = System.nanoTime();

    Observers() {}

    /** Those of an actor system. */
    public static Observers of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** What the entities of a type tell their steps to. */
    public EntityTypeObserver forEntityType(String entityType) {
        return observersByType.computeIfAbsent(entityType, name -> new EntityTypeObserver(this, name));
    }

    /** Gives it the times from now on. */
    public synchronized void addRecorder(StepRecorder recorder) {
        recorders.add(recorder);
        isTiming = true;
    }

    public synchronized void removeRecorder(StepRecorder recorder) {
        recorders.remove(recorder);
        isTiming = !recorders.isEmpty();
    }

    /**
     * Has it make spans from now on.
     *
     * @throws IllegalStateException if another one does that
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

    /** Time has passed. */
    public synchronized void tick(long nowNanos) {
        long elapsedNanos = nowNanos - lastTickNanos;
        lastTickNanos = nowNanos;
        observersByType.values().forEach(type -> type.adaptSamplingRates(elapsedNanos));
    }

    boolean isTiming() {
        return isTiming;
    }

    /** Whether this thread is in a trace. Each request asks it, and the JIT would not inline {@link #tracer} before a tracer's class is loaded. */
    boolean isInTrace() {
        Tracer currentTracer = tracer;
        return currentTracer != null && currentTracer.isInTrace();
    }

    @Nullable
    Tracer tracer() {
        return tracer;
    }

    void record(EntityStep step, EntityStep.Result result, long durationNanos, int bytes, int sampleWeight) {
        for (StepRecorder recorder : recorders) {
            try {
                recorder.record(step, result, durationNanos, bytes, sampleWeight);
            } catch (RuntimeException e) {
                onObserverFailure(e);
            }
        }
    }

    /** No request fails because of who watches it. */
    void onObserverFailure(RuntimeException e) {
        if (hasLoggedFailure.compareAndSet(false, true)) {
            LOG.warn("Failed to record a metric or a trace span; further failures will not be logged", e);
        }
    }
}
