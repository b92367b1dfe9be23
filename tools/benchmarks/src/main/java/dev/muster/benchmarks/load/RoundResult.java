package dev.muster.benchmarks.load;

import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.time.Duration;

/**
 * The result of one round of load.
 *
 * @param rate the number of messages that arrived per second
 * @param cpuNanos the CPU time per message, summed over all nodes of the cluster
 */
public record RoundResult(double rate, double cpuNanos) {
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(2);

    /**
     * Runs one round in which the first node of the cluster generates the load.
     *
     * @throws IllegalStateException if any node had a dead letter during the round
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
