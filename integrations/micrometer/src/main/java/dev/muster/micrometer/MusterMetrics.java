package dev.muster.micrometer;

import dev.muster.entities.foundation.observation.Observers;
import dev.muster.runtime.Node;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.Cancellable;

/**
 * Publishes the metrics of a {@link Node} to Micrometer registries. Thread safe.
 *
 * <pre>{@code
 * new MusterMetrics(node).bindTo(registry);
 * }</pre>
 *
 * <p>Every series of the node's {@code /metrics} endpoint becomes a gauge or a counter, which a Prometheus registry
 * exports under the same name.
 *
 * <p>The binder also measures entity operations with the counters {@code muster.ask}, {@code muster.handle},
 * {@code muster.persist}, {@code muster.recover} and {@code muster.handoff}. Each has a {@code .duration} histogram
 * and, if the operation serializes data, a {@code .size} histogram. These meters are tagged with {@code type},
 * {@code result} and, where it applies, {@code request}, but never with an entity id.
 *
 * <p>The Spring Boot starter creates this binder automatically if the application has a {@code MeterRegistry} bean.
 */
public final class MusterMetrics implements MeterBinder, AutoCloseable {
    /** How often meters are added and removed, for example when a member has joined or left. */
    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(5);

    private final Node node;
    private final List<Runnable> cleanupActions = new ArrayList<>();

    /** Creates a binder for the node. Nothing is measured until {@link #bindTo} is called. */
    public MusterMetrics(Node node) {
        this.node = node;
    }

    /**
     * Registers the node's meters and starts measuring entity operations. Every five seconds, meters are added for new
     * series, such as those of a member that has joined, and removed for series that no longer exist. Call this method
     * once for each registry.
     */
    @Override
    public synchronized void bindTo(MeterRegistry registry) {
        NodeMeters nodeMeters = new NodeMeters(registry, node::metrics);
        nodeMeters.refresh();
        Cancellable refreshTask = node.system()
                .scheduler()
                .scheduleWithFixedDelay(
                        REFRESH_INTERVAL,
                        REFRESH_INTERVAL,
                        nodeMeters::refresh,
                        node.system().executionContext());
        StepMeters stepMeters = new StepMeters(registry);
        Observers observers = Observers.of(node.system());
        observers.addRecorder(stepMeters);
        cleanupActions.add(() -> {
            observers.removeRecorder(stepMeters);
            refreshTask.cancel();
            nodeMeters.close();
        });
    }

    /**
     * Stops measuring and removes the meters that read from the node from all bound registries. The counters and
     * histograms of entity operations stay registered and keep their values. The node is not closed.
     */
    @Override
    public synchronized void close() {
        cleanupActions.forEach(Runnable::run);
        cleanupActions.clear();
    }
}
