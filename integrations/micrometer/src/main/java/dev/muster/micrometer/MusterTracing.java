package dev.muster.micrometer;

import dev.muster.runtime.Node;
import dev.muster.sharding.observation.Observers;
import dev.muster.sharding.observation.Tracer;
import io.micrometer.observation.ObservationRegistry;

/**
 * Lets traces go on through entities. What is asked or told within an observation becomes a part of it, on whichever node it is handled, and so do the
 * writes, messages, reminders and steps of workflows that it leads to. A node begins no trace itself, and continues none that is not sampled. Thread safe.
 *
 * <pre>{@code
 * MusterTracing.start(node, observationRegistry);
 * }</pre>
 */
public final class MusterTracing implements AutoCloseable {
    private final Observers observers;
    private final Tracer tracer;

    private MusterTracing(Observers observers, Tracer tracer) {
        this.observers = observers;
        this.tracer = tracer;
    }

    /**
     * Traces a node from now on.
     *
     * @param registry needs Micrometer Tracing's handlers for senders and receivers, with the W3C propagator, as Spring Boot sets it up
     * @throws IllegalStateException if the node is traced already
     */
    public static MusterTracing start(Node node, ObservationRegistry registry) {
        Observers observers = Observers.of(node.system());
        Tracer tracer = new ObservationTracer(registry, node.self().node().address());
        observers.addTracer(tracer);
        return new MusterTracing(observers, tracer);
    }

    /** Begins no more spans. */
    @Override
    public void close() {
        observers.removeTracer(tracer);
    }
}
