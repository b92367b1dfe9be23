package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A cluster for the {@code crdt} case, with one child JVM per node. Closing it terminates the JVMs. */
final class ReplicaCluster implements AutoCloseable {
    /** Longer than the timeout of any individual command. */
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(6);

    private final List<BenchProcess> children = new ArrayList<>();
    private final List<String> addresses = new ArrayList<>();

    /** Starts {@code count} nodes that have not joined a cluster yet. */
    static ReplicaCluster start(Class<?> mainClass, NamedValues params, int count)
            throws IOException, InterruptedException {
        ReplicaCluster cluster = new ReplicaCluster();
        try {
            for (int index = 0; index < count; index++) {
                cluster.children.add(
                        BenchProcess.start(params + " node=" + index, mainClass, BenchCluster.JVM_FLAGS, params));
            }
            for (int index = 0; index < count; index++) {
                cluster.children.get(index).awaitReady();
                cluster.addresses.add(
                        cluster.ask(index, "address", NamedValues.empty()).getString("address"));
            }
            return cluster;
        } catch (IOException | InterruptedException | RuntimeException failed) {
            cluster.close();
            throw failed;
        }
    }

    static ReplicaCluster start(CrdtSubject subject, int count) throws IOException, InterruptedException {
        return start(ReplicaNode.class, NamedValues.empty().with("subject", subject.label()), count);
    }

    /**
     * Joins the first {@code memberCount} nodes into one cluster, with node 0 as the seed, and waits until they are Up.
     */
    ReplicaCluster join(int memberCount) throws IOException, InterruptedException {
        NamedValues request = NamedValues.empty().with("seed", addresses.get(0)).with("members", memberCount);
        BenchProcess.askAll(children.subList(0, memberCount), "join", request, COMMAND_TIMEOUT);
        return this;
    }

    NamedValues ask(int nodeIndex, String command, NamedValues request) throws IOException, InterruptedException {
        return children.get(nodeIndex).ask(command, request, COMMAND_TIMEOUT);
    }

    /** Sends a command without waiting; {@link #awaitReply} waits for its result. */
    void sendCommand(int nodeIndex, String command, NamedValues request) throws IOException {
        children.get(nodeIndex).sendCommand(command, request);
    }

    NamedValues awaitReply(int nodeIndex) throws InterruptedException {
        return children.get(nodeIndex).awaitReply(COMMAND_TIMEOUT);
    }

    /** Runs a command on all nodes concurrently and returns their results. */
    List<NamedValues> askAll(String command, NamedValues request) throws IOException, InterruptedException {
        return BenchProcess.askAll(children, command, request, COMMAND_TIMEOUT);
    }

    /** Partitions the first two nodes from each other ({@code cut}) or reconnects them ({@code heal}). */
    void sendLinkCommand(String command) throws IOException, InterruptedException {
        ask(0, command, NamedValues.empty().with("other", addresses.get(1)));
        ask(1, command, NamedValues.empty().with("other", addresses.get(0)));
    }

    /** Returns the replication bytes that all nodes together have sent so far. */
    double totalBytesSent() throws IOException, InterruptedException {
        double sum = 0;
        for (NamedValues sent : askAll("bytes", NamedValues.empty())) {
            sum += sent.getDouble("bytes");
        }
        return sum;
    }

    /** Returns the replication bytes that two nodes have sent to each other so far. */
    double bytesBetween(int first, int second) throws IOException, InterruptedException {
        return bytesSent(first, second) + bytesSent(second, first);
    }

    private double bytesSent(int from, int to) throws IOException, InterruptedException {
        return ask(from, "bytes-to", NamedValues.empty().with("other", addresses.get(to)))
                .getDouble("bytes");
    }

    @Override
    public void close() {
        children.forEach(BenchProcess::close);
    }
}
