package dev.muster.micrometer;

import dev.muster.entities.foundation.observation.Observers;
import dev.muster.entities.foundation.observation.Tracer;
import dev.muster.runtime.Node;
import io.micrometer.observation.ObservationRegistry;

/**
 * Propagates distributed traces through entities. Thread safe.
 *
 * <pre>{@code
 * MusterTracing.start(node, observationRegistry);
 * }</pre>
 *
 * <p>An {@code ask} or {@code tell} that is sent within a Micrometer observation joins that observation's trace,
 * whichever node handles it. So do the writes, messages, reminders and workflow steps that result from it. A node never
 * starts a trace on its own, and it creates no spans for a trace that is not sampled.
 *
 * <p>The Spring Boot starter enables tracing automatically if the application has an {@code ObservationRegistry} bean
 * and a Micrometer {@code Tracer} bean.
 */
public final class MusterTracing implements AutoCloseable {
    private final Observers observers;
    private final Tracer tracer;

    private MusterTracing(Observers observers, Tracer tracer) {
        this.observers = observers;
        this.tracer = tracer;
    }

    /**
     * Starts tracing the entity operations of a node. Micrometer Tracing must be on the class path.
     *
     * @param registry must have Micrometer Tracing's sender and receiver handlers with the W3C propagator, which is how
     *     Spring Boot configures it
     * @return a handle that stops the tracing when it is closed
     * @throws IllegalStateException if the node is already being traced
     */
    public static MusterTracing start(Node node, ObservationRegistry registry) {
        Observers observers = Observers.of(node.system());
        Tracer tracer = new ObservationTracer(registry, node.self().node().address());
        observers.addTracer(tracer);
        return new MusterTracing(observers, tracer);
    }

    /** Stops creating spans. The node is not closed. */
    @Override
    public void close() {
        observers.removeTracer(tracer);
    }
}
