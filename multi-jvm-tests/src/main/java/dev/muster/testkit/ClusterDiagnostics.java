package dev.muster.testkit;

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
