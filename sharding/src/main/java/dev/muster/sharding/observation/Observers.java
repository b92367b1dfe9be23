package dev.muster.sharding.observation;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.codec.PerSystem;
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
    private static final PerSystem<Observers> ID = new PerSystem<>(system -> {
        EntityMdc.hookIntoLogback();
        return new Observers();
    });

    private final Map<String, TypeObserver> types = new ConcurrentHashMap<>();
    private final List<Recorder> recorders = new CopyOnWriteArrayList<>();
    private final AtomicBoolean hasComplained = new AtomicBoolean();
    private volatile boolean isTiming;
    private volatile @Nullable Tracer tracer;
    private long tickedNanos = System.nanoTime();

    Observers() {}

    /** Those of an actor system. */
    public static Observers of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** What the entities of a type tell their steps to. */
    public TypeObserver ofType(String entityType) {
        return types.computeIfAbsent(entityType, name -> new TypeObserver(this, name));
    }

    /** Gives it the times from now on. */
    public synchronized void add(Recorder recorder) {
        recorders.add(recorder);
        isTiming = true;
    }

    public synchronized void remove(Recorder recorder) {
        recorders.remove(recorder);
        isTiming = !recorders.isEmpty();
    }

    /**
     * Has it make spans from now on.
     *
     * @throws IllegalStateException if another one does that
     */
    public synchronized void add(Tracer added) {
        if (tracer != null) {
            throw new IllegalStateException("this node is traced already");
        }
        tracer = added;
    }

    public synchronized void remove(Tracer removed) {
        if (removed.equals(tracer)) {
            tracer = null;
        }
    }

    /** Time has passed. */
    public synchronized void tick(long nowNanos) {
        long elapsedNanos = nowNanos - tickedNanos;
        tickedNanos = nowNanos;
        types.values().forEach(type -> type.adapt(elapsedNanos));
    }

    boolean isTiming() {
        return isTiming;
    }

    /** Whether this thread is in a trace. Each request asks it, and the JIT would not inline {@link #tracer} before a tracer's class is loaded. */
    boolean isInTrace() {
        Tracer present = tracer;
        return present != null && present.isInTrace();
    }

    @Nullable
    Tracer tracer() {
        return tracer;
    }

    void record(Step step, Step.Result result, long nanos, int bytes, int weight) {
        for (Recorder recorder : recorders) {
            try {
                recorder.record(step, result, nanos, bytes, weight);
            } catch (RuntimeException e) {
                failed(e);
            }
        }
    }

    /** No request fails because of who watches it. */
    void failed(RuntimeException e) {
        if (hasComplained.compareAndSet(false, true)) {
            LOG.warn("a metric or a span is lost; further losses are not logged", e);
        }
    }
}
