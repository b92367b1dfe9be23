package dev.muster.samples.demo;

import dev.muster.membership.NodeId;
import dev.muster.runtime.Node;
import dev.muster.samples.Counter;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which node owns the visits counter. A watch hides failovers, but the demo exists to show them. The lookup
 * sends nothing to the entity, and is local while this node knows the owner. Thread safe.
 */
final class VisitsOwner implements AutoCloseable {
    private static final long PERIOD_MILLIS = 250;
    /** Lookups stop completing when this node is cut off. After this long, the page shows the counter as moving. */
    private static final long STALE_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(1500);

    private final Node node;
    private final Function<NodeId, String> nodeNames;
    private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "demo-visits-owner");
        thread.setDaemon(true);
        return thread;
    });
    private long lastLookupNanos;
    private @Nullable NodeId owner;

    private VisitsOwner(Node node, Function<NodeId, String> nodeNames) {
        this.node = node;
        this.nodeNames = nodeNames;
    }

    /** Starts tracking. {@code nodeNames} maps a node to its display name. */
    static VisitsOwner track(Node node, Function<NodeId, String> nodeNames) {
        VisitsOwner tracker = new VisitsOwner(node, nodeNames);
        var unused = tracker.scheduler.scheduleWithFixedDelay(tracker::lookUp, 0, PERIOD_MILLIS, TimeUnit.MILLISECONDS);
        return tracker;
    }

    /** Returns the display name of the owner, or an empty string while the counter has none. */
    synchronized String name() {
        return owner == null ? "" : nodeNames.apply(owner);
    }

    /** Returns whether the owner was looked up recently and this node can reach it. */
    synchronized boolean isAvailable() {
        return System.nanoTime() - lastLookupNanos < STALE_AFTER_NANOS
                && node.membership().members().stream()
                        .anyMatch(member -> member.node().equals(owner) && member.isReachable());
    }

    @Override
    public void close() {
        scheduler.shutdownNow();
    }

    private void lookUp() {
        var unused = node.where(Counter.class, DemoPages.VISITS).thenAccept(this::recordOwner);
    }

    private synchronized void recordOwner(Optional<NodeId> found) {
        NodeId currentOwner = found.orElse(null);
        if (currentOwner != null && !currentOwner.equals(owner)) {
            node.timeline().record("owner", "visits lives on " + nodeNames.apply(currentOwner));
        }
        owner = currentOwner;
        lastLookupNanos = System.nanoTime();
    }
}
