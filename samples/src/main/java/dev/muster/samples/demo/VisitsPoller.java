package dev.muster.samples.demo;

import dev.muster.membership.NodeId;
import dev.muster.runtime.Node;
import dev.muster.samples.Counter;
import dev.muster.sharding.EntityRef;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Periodically polls the total and the owner of the visits counter, so that the page can show them without waiting for
 * the entity.
 */
final class VisitsPoller implements AutoCloseable {
    static final String ENTITY_ID = "visits";

    private static final long PERIOD_MILLIS = 250;
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(2);
    /** After this long without a reply, the page shows the counter as moving. */
    private static final long UNRESPONSIVE_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(1500);

    private final Node node;
    private final EntityRef<Counter> counter;
    private final Function<NodeId, String> nodeNames;
    private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "demo-visits-watch");
        thread.setDaemon(true);
        return thread;
    });
    private boolean hasReplied;
    private long lastReplyNanos;
    private long total;
    private @Nullable NodeId owner;

    private VisitsPoller(Node node, Function<NodeId, String> nodeNames) {
        this.node = node;
        this.counter = node.entity(Counter.class, ENTITY_ID);
        this.nodeNames = nodeNames;
    }

    /** Starts polling. {@code nodeNames} maps a node to its display name. */
    static VisitsPoller start(Node node, Function<NodeId, String> nodeNames) {
        VisitsPoller poller = new VisitsPoller(node, nodeNames);
        var unused = poller.scheduler.scheduleWithFixedDelay(poller::poll, 0, PERIOD_MILLIS, TimeUnit.MILLISECONDS);
        return poller;
    }

    /** Records a total from a reply. The demo only increments the counter, so the highest total is the newest. */
    synchronized void recordTotal(long reportedTotal) {
        total = Math.max(total, reportedTotal);
        hasReplied = true;
        lastReplyNanos = System.nanoTime();
    }

    synchronized DemoState.Visits snapshot() {
        NodeId knownOwner = owner;
        boolean isAnswering = hasReplied && System.nanoTime() - lastReplyNanos < UNRESPONSIVE_AFTER_NANOS;
        return new DemoState.Visits(total, knownOwner == null ? "" : nodeNames.apply(knownOwner), isAnswering);
    }

    @Override
    public void close() {
        scheduler.shutdownNow();
    }

    /**
     * Sends new requests even if the previous ones are still pending, so that a lost request does not delay the next
     * poll.
     */
    private void poll() {
        var unusedTotal = counter.ask(new Counter.Get(), ASK_TIMEOUT).thenAccept(this::recordTotal);
        var unusedOwner = node.where(Counter.class, ENTITY_ID).thenAccept(this::recordOwner);
    }

    private synchronized void recordOwner(Optional<NodeId> found) {
        NodeId currentOwner = found.orElse(null);
        if (currentOwner != null && !currentOwner.equals(owner)) {
            node.timeline().record("owner", "visits lives on " + nodeNames.apply(currentOwner));
        }
        owner = currentOwner;
    }
}
