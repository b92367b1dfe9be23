package dev.muster.sharding.testkit.simulation;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Plays out the faults that a node's process survives: a pause, and the loss of its lease. The seed decides whether the
 * node recovers or is replaced.
 *
 * <pre>
 * pause or lost lease --+-- resumes --&gt; renews its lease
 *                       +-- lease expires --&gt; is replaced --&gt; resumes without a lease --&gt; shuts down
 * </pre>
 *
 * <p>As with real downing, a node is replaced only after its lease has expired. It then runs beside its successor for a
 * while, with its entities still in memory. An outage leaves entities without an owner for no longer than a crash does.
 * Not thread safe.
 */
final class NodeOutages {
    /** The default lease period of a real node. */
    private static final Duration LEASE = Duration.ofSeconds(3);

    private static final double REPLACEMENT_PROBABILITY = 0.6;
    private static final Duration MIN_PHASE = Duration.ofMillis(200);
    private static final Duration MAX_PHASE = Duration.ofMillis(6500);
    private static final Duration MIN_RENEWAL = Duration.ofMillis(1);
    private static final Duration MAX_RENEWAL = Duration.ofMillis(500);

    private final SimulatedCluster cluster;

    NodeOutages(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    /**
     * Pauses a healthy node, and returns for how many nanoseconds. The trace shows the fault at {@code participant}.
     */
    long pause(SimulatedNode node, String participant, String circumstance) {
        node.pause();
        node.expireLeaseAfter(LEASE.toNanos());
        boolean isReplaced = drawIsReplaced(node);
        long replacementNanos = isReplaced ? LEASE.toNanos() + drawPhaseNanos(node) : 0;
        long pauseNanos = replacementNanos + drawPhaseNanos(node);
        cluster.trace()
                .addFault(
                        participant,
                        () -> node.name() + " pauses for " + TimeUnit.NANOSECONDS.toMillis(pauseNanos) + " ms "
                                + circumstance);
        schedule(node, pauseNanos, () -> {
            cluster.trace().addNote(node.name(), () -> isReplaced ? "resumes beside its successor" : "resumes");
            node.resume();
        });
        if (isReplaced) {
            scheduleReplacement(node, replacementNanos, pauseNanos + drawPhaseNanos(node));
        } else {
            scheduleRenewal(
                    node, pauseNanos + cluster.faults().drawNanos("renewal", node.name(), MIN_RENEWAL, MAX_RENEWAL));
        }
        return pauseNanos;
    }

    /** Ends the lease of a healthy node now, as if a quorum had been out of its reach for a lease period. */
    void expireLease(SimulatedNode node, String participant) {
        node.expireLeaseAfter(0);
        cluster.trace().addFault(participant, () -> node.name() + " loses its lease");
        long outageNanos = drawPhaseNanos(node);
        if (drawIsReplaced(node)) {
            scheduleReplacement(node, outageNanos, outageNanos + drawPhaseNanos(node));
        } else {
            scheduleRenewal(node, outageNanos);
        }
    }

    private void scheduleRenewal(SimulatedNode node, long delayNanos) {
        schedule(node, delayNanos, () -> {
            cluster.trace().addNote(node.name(), () -> "renews its lease");
            node.renewLease();
        });
    }

    private void scheduleReplacement(SimulatedNode node, long replacementNanos, long shutdownNanos) {
        schedule(node, replacementNanos, () -> cluster.replace(node));
        schedule(node, shutdownNanos, () -> {
            cluster.trace().addNote(node.name(), () -> "shuts down its replaced process");
            node.stop();
        });
    }

    /** A crash ends the outage. */
    private void schedule(SimulatedNode node, long delayNanos, Runnable phase) {
        cluster.scheduler().runAfter(delayNanos, () -> {
            if (node.isRunning()) {
                phase.run();
            }
        });
    }

    private boolean drawIsReplaced(SimulatedNode node) {
        return cluster.faults().draw("is replaced", node.name()) < REPLACEMENT_PROBABILITY;
    }

    private long drawPhaseNanos(SimulatedNode node) {
        return cluster.faults().drawNanos("outage", node.name(), MIN_PHASE, MAX_PHASE);
    }
}
