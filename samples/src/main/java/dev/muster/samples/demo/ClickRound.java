package dev.muster.samples.demo;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/** Clickers that start one by one and stop together, one for each node. */
final class ClickRound {
    private static final long STOP_TIMEOUT_MILLIS = 14_000;

    private final DemoCluster cluster;
    private final Map<String, Clicker> clickers = new ConcurrentSkipListMap<>();
    private volatile boolean isStopped;

    ClickRound(DemoCluster cluster) {
        this.cluster = cluster;
    }

    /** Clicks on this node, too. */
    void addClicker(DemoNodeProcess node) {
        clickers.put(keyOf(node), Clicker.start(node.name(), cluster.client(node), () -> !isStopped));
    }

    /** Stops clicking and waits for the last answers. */
    void stop() throws InterruptedException {
        isStopped = true;
        for (Clicker clicker : clickers.values()) {
            clicker.awaitTermination(STOP_TIMEOUT_MILLIS);
        }
    }

    /** Whether each of these nodes has acknowledged a visit that was sent after an instant. */
    boolean allAcknowledgedVisitSince(long sinceNanos, List<DemoNodeProcess> nodes) {
        return nodes.stream().allMatch(node -> clickerFor(node).lastVisitNanos() - sinceNanos > 0);
    }

    /** How long a visit took at most through these nodes until it was acknowledged, in seconds. */
    double longestWaitSeconds(List<DemoNodeProcess> nodes) {
        return nodes.stream()
                        .mapToLong(node -> clickerFor(node).longestWaitNanos())
                        .max()
                        .orElse(0)
                / 1e9;
    }

    List<ClickCounts> visits() {
        return clickers.values().stream().map(Clicker::visits).toList();
    }

    List<ClickCounts> clicks() {
        return clickers.values().stream().map(Clicker::clicks).toList();
    }

    List<ClickCounts> clicksExcept(DemoNodeProcess node) {
        return clickers.entrySet().stream()
                .filter(entry -> !entry.getKey().equals(keyOf(node)))
                .map(entry -> entry.getValue().clicks())
                .toList();
    }

    ClickCounts clicksOf(DemoNodeProcess node) {
        return clickerFor(node).clicks();
    }

    String summary() {
        ClickCounts visits = ClickCounts.sum(visits());
        ClickCounts clicks = ClickCounts.sum(clicks());
        return visits.acknowledged() + " visits and " + clicks.acknowledged() + " clicks acknowledged, "
                + (visits.inDoubt() + clicks.inDoubt()) + " unacknowledged";
    }

    /** A node that is started again has the name of the one before. */
    private static String keyOf(DemoNodeProcess node) {
        return node.name() + " " + node.pid();
    }

    private Clicker clickerFor(DemoNodeProcess node) {
        Clicker clicker = clickers.get(keyOf(node));
        if (clicker == null) {
            throw new IllegalStateException("No clicker is running for " + node.name());
        }
        return clicker;
    }
}
