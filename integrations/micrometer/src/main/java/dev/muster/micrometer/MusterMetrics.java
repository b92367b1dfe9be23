package dev.muster.micrometer;

import dev.muster.runtime.Node;
import dev.muster.sharding.observation.Observers;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.Cancellable;

/**
 * All that a node's {@code /metrics} shows, under the same names, and histograms of what its entities do. Thread safe.
 *
 * <pre>{@code
 * new MusterMetrics(node).bindTo(registry);
 * }</pre>
 */
public final class MusterMetrics implements MeterBinder, AutoCloseable {
    /** How soon a member that has joined has its meters, and one that is gone has none. */
    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(5);

    private final Node node;
    private final List<Runnable> cleanupActions = new ArrayList<>();

    /** Nothing is measured before it is bound to a registry. */
    public MusterMetrics(Node node) {
        this.node = node;
    }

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

    /** Measures no more, and takes the meters that read the node out of the registries. Histograms keep what they have. */
    @Override
    public synchronized void close() {
        cleanupActions.forEach(Runnable::run);
        cleanupActions.clear();
    }
}
