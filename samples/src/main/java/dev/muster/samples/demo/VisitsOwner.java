package dev.muster.samples.demo;

import dev.muster.membership.NodeId;
import dev.muster.runtime.Node;
import dev.muster.samples.Counter;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which node owns the visits counter. A watch hides failovers, but the demo exists to show them. The lookup
 * sends nothing to the entity, and is local while this node knows the owner. Thread safe.
 */
final class VisitsOwner {
    /** Lookups stop completing when this node is cut off. After this long, the page shows the counter as moving. */
    private static final long STALE_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(1500);

    private final Node node;
    private final Function<NodeId, String> nodeNames;
    private long lastLookupNanos;
    private @Nullable NodeId owner;

    /** {@code nodeNames} maps a node to its display name. */
    VisitsOwner(Node node, Function<NodeId, String> nodeNames) {
        this.node = node;
        this.nodeNames = nodeNames;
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

    void lookUp() {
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
