package dev.muster.samples.demo;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/** One phase of load, with one {@link Clicker} per node. Clickers are added one at a time and stop together. */
final class ClickRound {
    private static final long STOP_TIMEOUT_MILLIS = 60_000;

    private final DemoCluster cluster;
    private final Map<String, Clicker> clickers = new ConcurrentSkipListMap<>();
    private volatile boolean isStopped;

    ClickRound(DemoCluster cluster) {
        this.cluster = cluster;
    }

    void addClicker(DemoNodeProcess node) {
        clickers.put(keyOf(node), Clicker.start(node.name(), cluster.client(node), () -> !isStopped));
    }

    /** Stops all clickers and waits for their last requests to complete. */
    void stop() throws InterruptedException {
        isStopped = true;
        for (Clicker clicker : clickers.values()) {
            clicker.awaitTermination(STOP_TIMEOUT_MILLIS);
        }
    }

    /** Returns whether each of the nodes has acknowledged a visit that was sent after the given time. */
    boolean allAcknowledgedVisitSince(long sinceNanos, List<DemoNodeProcess> nodes) {
        return nodes.stream().allMatch(node -> clickerFor(node).lastVisitNanos() - sinceNanos > 0);
    }

    /** Returns the longest time that a visit through any of the nodes waited for its acknowledgment. */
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

    /** The key includes the process id because a restarted node keeps its name. */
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
