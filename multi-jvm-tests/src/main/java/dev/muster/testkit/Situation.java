package dev.muster.testkit;

import dev.muster.testkit.process.Debugging;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/** How a cluster stands, as its waits and messages need to know: what the nodes believe, what is broken, how the machine does. */
record Situation(List<ClusterNode> nodes, ClusterParts parts, ClusterFaults faults) implements Waiting.Surroundings {
    /** How long a node may take to say what it believes. */
    static final Duration TIMEOUT = Duration.ofSeconds(20);

    @Override
    public Duration stalledSince(long nanos) {
        return parts.conductor().stalls().stretch(nanos);
    }

    @Override
    public boolean isDebugged() {
        return Debugging.isOn();
    }

    @Override
    public void requireHope() {
        nodes.stream().flatMap(node -> node.loss().stream()).findFirst().ifPresent(loss -> {
            throw new AssertionError(loss);
        });
    }

    @Override
    public String situation() {
        String stalls = parts.worstStall()
                .map(stall -> "\nthe longest stall of this machine: " + stall)
                .orElse("");
        return beliefs() + "\n" + faults.describe() + stalls;
    }

    /** What nodes say the members are, one line per node. */
    String beliefs() {
        return nodes.stream().map(Situation::beliefOf).collect(Collectors.joining("\n"));
    }

    private static String beliefOf(ClusterNode node) {
        if (!node.isAlive() || node.isPaused()) {
            return node.toString();
        }
        try {
            return node + " sees " + node.members(TIMEOUT);
        } catch (RuntimeException failure) {
            return node + " does not answer: " + failure.getMessage();
        }
    }
}
