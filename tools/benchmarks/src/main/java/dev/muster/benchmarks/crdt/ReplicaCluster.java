package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A cluster, each node in a JVM of its own. Closing it ends them. */
final class ReplicaCluster implements AutoCloseable {
    /** Longer than any command's own limit. */
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(6);

    private final List<BenchProcess> children = new ArrayList<>();
    private final List<String> addresses = new ArrayList<>();

    /** Starts so many nodes, which are no members yet. */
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

    /** Has the first {@code memberCount} nodes form a cluster, or the others of them join it. */
    ReplicaCluster join(int memberCount) throws IOException, InterruptedException {
        NamedValues request = NamedValues.empty().with("seed", addresses.get(0)).with("members", memberCount);
        BenchProcess.askAll(children.subList(0, memberCount), "join", request, COMMAND_TIMEOUT);
        return this;
    }

    NamedValues ask(int nodeIndex, String command, NamedValues request) throws IOException, InterruptedException {
        return children.get(nodeIndex).ask(command, request, COMMAND_TIMEOUT);
    }

    /** Begins a command; {@link #awaitReply} waits for its end. */
    void sendCommand(int nodeIndex, String command, NamedValues request) throws IOException {
        children.get(nodeIndex).sendCommand(command, request);
    }

    NamedValues awaitReply(int nodeIndex) throws InterruptedException {
        return children.get(nodeIndex).awaitReply(COMMAND_TIMEOUT);
    }

    /** Has all nodes do something at the same time. */
    List<NamedValues> askAll(String command, NamedValues request) throws IOException, InterruptedException {
        return BenchProcess.askAll(children, command, request, COMMAND_TIMEOUT);
    }

    /** Cuts the first two off from each other, or heals that: {@code cut} or {@code heal}. */
    void sendLinkCommand(String command) throws IOException, InterruptedException {
        ask(0, command, NamedValues.empty().with("other", addresses.get(1)));
        ask(1, command, NamedValues.empty().with("other", addresses.get(0)));
    }

    /** What all nodes have sent so far for their replicated data. */
    double totalBytesSent() throws IOException, InterruptedException {
        double sum = 0;
        for (NamedValues sent : askAll("bytes", NamedValues.empty())) {
            sum += sent.getDouble("bytes");
        }
        return sum;
    }

    @Override
    public void close() {
        children.forEach(BenchProcess::close);
    }
}
