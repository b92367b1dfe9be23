package dev.muster.benchmarks.load;

import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.time.Duration;

/**
 * What a round of load has found: messages that arrived, per second, and the processor time they cost in all nodes of the
 * crew together.
 *
 * @param rate messages per second
 * @param cpuNanos per message
 */
public record RoundResult(double rate, double cpuNanos) {
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(2);

    /**
     * Has the first node of {@code cluster} send.
     *
     * @throws IllegalStateException when any node had a dead letter meanwhile
     */
    public static RoundResult measure(BenchCluster cluster, LoadSpec load) throws IOException, InterruptedException {
        ClusterUsage before = ClusterUsage.read(cluster);
        NamedValues result =
                cluster.child(0).ask("load", load.toParams(), load.duration().plus(COMMAND_TIMEOUT));
        ClusterUsage after = ClusterUsage.read(cluster);
        if (after.deadLetters() != before.deadLetters()) {
            throw new IllegalStateException(cluster.label() + " had dead letters in " + load + ": " + after.last());
        }
        return new RoundResult(
                result.getDouble("rate"), (after.cpuNanos() - before.cpuNanos()) / result.getDouble("sent"));
    }

    private record ClusterUsage(double cpuNanos, double deadLetters, String last) {
        static ClusterUsage read(BenchCluster cluster) throws IOException, InterruptedException {
            double cpuNanos = 0;
            double deadLetters = 0;
            StringBuilder last = new StringBuilder();
            for (BenchProcess child : cluster.children()) {
                NamedValues cost = child.ask("cost", NamedValues.empty(), COMMAND_TIMEOUT);
                cpuNanos += cost.getDouble("cpu");
                deadLetters += cost.getDouble("dead");
                last.append(cost.getString("last")).append(' ');
            }
            return new ClusterUsage(cpuNanos, deadLetters, last.toString());
        }
    }
}
