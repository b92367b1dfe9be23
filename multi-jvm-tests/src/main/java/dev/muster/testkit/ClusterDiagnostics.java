package dev.muster.testkit;

import dev.muster.testkit.monitor.NodeReporter;
import dev.muster.testkit.process.Debugging;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Gives waits and failure reports access to the state of a cluster: each node's view, the active faults and host
 * stalls.
 */
record ClusterDiagnostics(List<ClusterNode> nodes, ClusterResources resources, ClusterFaults faults)
        implements ConditionWaiter.WaitContext {
    /** The timeout for querying a node for diagnostics. */
    static final Duration QUERY_TIMEOUT = Duration.ofSeconds(20);

    private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(5);

    @Override
    public Duration stallTimeSince(long nanos) {
        return resources.conductor().stallMonitor().totalStallTimeSince(nanos);
    }

    @Override
    public boolean isDebugged() {
        return Debugging.isActive();
    }

    @Override
    public void requireNoUnexpectedExit() {
        nodes.stream()
                .flatMap(node -> node.describeUnexpectedExit().stream())
                .findFirst()
                .ifPresent(exitDescription -> {
                    throw new AssertionError(exitDescription);
                });
    }

    @Override
    public String describeState() {
        String stalls = resources
                .longestStall()
                .map(stall -> "\nthe longest stall of this machine: " + stall)
                .orElse("");
        return describeViews() + "\n" + faults.describe() + stalls;
    }

    /** Waits until the monitor has the reports of every node that responds. */
    void collectReports() {
        long requestNanos = System.nanoTime();
        List<String> flushing = nodes.stream()
                .filter(node -> tryRequestFlush(node, requestNanos))
                .map(ClusterNode::name)
                .toList();
        TestRecorder recorder = resources.recorder();
        long deadlineNanos = System.nanoTime() + FLUSH_TIMEOUT.toNanos();
        try {
            for (long version = recorder.events().version();
                    !flushing.stream().allMatch(name -> recorder.monitor().hasFlushed(name, requestNanos))
                            && deadlineNanos - System.nanoTime() > 0;
                    version = recorder.events().version()) {
                recorder.events().awaitChange(version, deadlineNanos - System.nanoTime());
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private static boolean tryRequestFlush(ClusterNode node, long requestNanos) {
        try {
            return node.isAlive()
                    && !node.isPaused()
                    && node.call(member -> NodeReporter.flushAndConfirm(requestNanos), FLUSH_TIMEOUT);
        } catch (RuntimeException unresponsive) { // Its earlier reports are still checked.
            return false;
        }
    }

    /** Queries each node for its view of the membership and returns one line per node. */
    String describeViews() {
        return nodes.stream().map(ClusterDiagnostics::describeView).collect(Collectors.joining("\n"));
    }

    private static String describeView(ClusterNode node) {
        if (!node.isAlive() || node.isPaused()) {
            return node.toString();
        }
        try {
            return node + " sees " + node.members(QUERY_TIMEOUT);
        } catch (RuntimeException failure) {
            return node + " does not respond: " + failure.getMessage();
        }
    }
}
