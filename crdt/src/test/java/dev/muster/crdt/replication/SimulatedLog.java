package dev.muster.crdt.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.crdt.durable.LogCommit;
import dev.muster.crdt.durable.LogTask;
import dev.muster.crdt.durable.ReplayedLog;
import dev.muster.simulation.VirtualNetwork;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;

/**
 * The fenced log of a simulated cluster. Each write takes a random time, and a write that fails may still have been
 * stored.
 */
final class SimulatedLog {
    private final VirtualNetwork<?> network;
    private final Random random;
    private long holder;

    List<byte[]> records = new ArrayList<>();
    long writtenBytes;
    double failures;
    boolean isFenced = true;
    /** Transforms the records when they are read, to inject faults. */
    UnaryOperator<List<byte[]>> reading = all -> all;

    SimulatedLog(VirtualNetwork<?> network, Random random) {
        this.network = network;
        this.random = random;
    }

    /** Replaces the log with a backup in which no node holds the fence. */
    void restore(List<byte[]> backup) {
        records = new ArrayList<>(backup);
        holder = 0;
    }

    LogTask.Handler at(SimulatedCluster.Node node) {
        return new LogTask.Handler() {
            @Override
            public void openLog() {
                attempt(
                        node,
                        () -> {
                            holder = node.id.uid();
                            return true;
                        },
                        () -> node.replicator.onLogOpened(
                                network.nowNanos(), ReplayedLog.replay(reading.apply(records))));
            }

            @Override
            public void appendToLog(LogCommit commit) {
                appendFrom(node, commit, 0);
            }
        };
    }

    private void appendFrom(SimulatedCluster.Node node, LogCommit commit, int number) {
        if (number < commit.recordCount()) {
            byte[] record = commit.encodeRecord(number);
            assertThat(record.length).isLessThan(512 << 10);
            writtenBytes += record.length;
            attempt(
                    node,
                    () -> (holder == node.id.uid() || !isFenced) && records.add(record),
                    () -> appendFrom(node, commit, number + 1));
            return;
        }
        if (commit.isSnapshot()) {
            records.subList(0, records.size() - commit.recordCount()).clear();
        }
        node.replicator.onLogAppended(commit);
    }

    private void attempt(SimulatedCluster.Node node, BooleanSupplier work, Runnable then) {
        network.scheduleTimer(node.id.address(), (1 + random.nextInt(30)) * SimulatedCluster.MILLI, () -> {
            if (random.nextDouble() >= failures && work.getAsBoolean() && random.nextDouble() >= failures) {
                then.run();
            } else {
                node.replicator.onLogFailed(network.nowNanos());
            }
        });
    }
}
