package dev.muster.suites.flood;

import dev.muster.membership.NodeLease;
import dev.muster.runtime.Node;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Runs in a node's JVM during a flood. It checks the node lease, and keeps asking an entity that is not flooded. */
final class Bystander implements Traffic {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final long LEASE_INTERVAL_MILLIS = 10;
    private static final long ASK_INTERVAL_MILLIS = 100;

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final AtomicLong answered = new AtomicLong();
    private final AtomicLong failed = new AtomicLong();
    private final AtomicLong pending = new AtomicLong();
    private final Map<String, String> firstErrorByKind = new ConcurrentHashMap<>();

    @SuppressWarnings("FutureReturnValueIgnored") // The tasks end with the timer.
    Bystander(Node node, String quietId) {
        NodeLease lease = NodeLease.of(node.system());
        timer.scheduleWithFixedDelay(() -> check(lease), 0, LEASE_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        timer.scheduleWithFixedDelay(() -> ask(node, quietId), 0, ASK_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    @Override
    public void stop() {
        timer.shutdown();
    }

    @Override
    public Outcomes outcomes() {
        long pendingAsks = pending.get();
        return new Outcomes(answered.get(), 0, failed.get(), pendingAsks, List.copyOf(firstErrorByKind.values()));
    }

    private void check(NodeLease lease) {
        if (!lease.isValid()) {
            firstErrorByKind.putIfAbsent("lease", "The node lost its lease");
        }
    }

    private void ask(Node node, String quietId) {
        pending.incrementAndGet();
        node.entity(Sink.class, quietId).ask(new Sink.Fetch(1, 0), TIMEOUT).whenComplete((reply, failure) -> {
            if (failure == null) {
                answered.incrementAndGet();
            } else {
                failed.incrementAndGet();
                firstErrorByKind.putIfAbsent(failure.getClass().getName(), "The quiet entity failed: " + failure);
            }
            pending.decrementAndGet();
        });
    }
}
