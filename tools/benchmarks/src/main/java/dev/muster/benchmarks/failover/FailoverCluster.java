package dev.muster.benchmarks.failover;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.measure.BuildVariant;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.stream.IntStream;

/** A cluster whose nodes are failed and replaced one at a time. */
final class FailoverCluster implements AutoCloseable {
    /**
     * A failover runs code that has never run before. With the C2 compiler enabled, several JVMs on a few processors
     * would spend that time compiling.
     */
    static final List<String> JVM_FLAGS = List.of("-XX:TieredStopAtLevel=1", "-Xms128m", "-Xmx512m");

    private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(150);
    /** Starting more nodes at once on a few processors would slow all of them down. */
    private static final int MAX_CONCURRENT_STARTS = 2;

    /** The delay before the fault, so that requests are already in flight when it is injected. */
    private static final Duration FAULT_DELAY = Duration.ofMillis(500);

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    /**
     * The number of polls without a change. Together they exceed the coordinator's rebalance interval, which is two
     * seconds here.
     */
    private static final int STABLE_POLLS = 4;

    private static final int MAX_POLLS = 120;

    private final FailoverNetwork network;
    private final BenchCluster cluster;
    private final int shards;
    private OptionalInt failedNode = OptionalInt.empty();

    private FailoverCluster(FailoverNetwork network, BenchCluster cluster, int shards) {
        this.network = network;
        this.cluster = cluster;
        this.shards = shards;
    }

    /** Starts a cluster with one entity in each shard and waits until the shards are balanced. */
    static FailoverCluster start(BuildVariant variant, int nodes, int shards) throws IOException, InterruptedException {
        FailoverSubject subject = FailoverSubject.fromLabel(variant.subject());
        BuildVariant kindVariant =
                new BuildVariant(variant.label(), subject.kind().label(), variant.classPath());
        FailoverNetwork network = FailoverNetwork.open();
        List<String> flags = new ArrayList<>(JVM_FLAGS);
        flags.addAll(subject.jvmFlags());
        BenchCluster cluster = BenchCluster.create(
                new BenchCluster.ClusterSpec(
                        FailoverNode.class, kindVariant, 1, shards, BenchNodeConfig.NO_PASSIVATION),
                new BenchCluster.NodeLaunchOptions(network::allocateEndpoint, flags));
        FailoverCluster failoverCluster = new FailoverCluster(network, cluster, shards);
        try {
            failoverCluster.startNodes(nodes);
            return failoverCluster;
        } catch (IOException | InterruptedException | RuntimeException e) {
            failoverCluster.close();
            throw e;
        }
    }

    private void startNodes(int nodes) throws IOException, InterruptedException {
        cluster.startNodes(1);
        while (cluster.children().size() < nodes) {
            cluster.startNodes(
                    Math.min(MAX_CONCURRENT_STARTS, nodes - cluster.children().size()));
        }
        awaitRebalanced(nodes - 1, 0);
    }

    /**
     * Injects the fault into one node and waits until all of its entities have replied from other nodes.
     *
     * @return for each phase, the seconds from the fault until each entity or each surviving node reached it
     */
    Map<String, double[]> measureFailover(FailoverFault fault) throws IOException, InterruptedException {
        int victim = chooseVictim(fault);
        failedNode = OptionalInt.of(victim);
        List<Integer> others = IntStream.range(0, cluster.children().size())
                .filter(nodeIndex -> nodeIndex != victim)
                .boxed()
                .toList();
        BenchProcess pollingNode = cluster.child(others.get(0));
        for (int otherIndex : others) {
            cluster.child(otherIndex)
                    .ask(
                            "follow",
                            NamedValues.empty()
                                    .with("address", cluster.endpoint(victim).address()),
                            COMMAND_TIMEOUT);
        }
        pollingNode.ask(
                "call", NamedValues.empty().with("pid", cluster.child(victim).pid()), COMMAND_TIMEOUT);
        Thread.sleep(FAULT_DELAY.toMillis());
        long faultNanos = System.nanoTime();
        injectFault(fault, victim);
        NamedValues reactivations = pollingNode.ask("answers", NamedValues.empty(), COMMAND_TIMEOUT);
        Map<String, double[]> phases = new LinkedHashMap<>();
        for (String phase : List.of("seen", "downed", "removed")) {
            phases.put(phase, new double[others.size()]);
        }
        for (int index = 0; index < others.size(); index++) {
            NamedValues timestamps =
                    cluster.child(others.get(index)).ask("learned", NamedValues.empty(), COMMAND_TIMEOUT);
            for (Map.Entry<String, double[]> phase : phases.entrySet()) {
                phase.getValue()[index] = secondsSince(faultNanos, timestamps.getString(phase.getKey()))[0];
            }
        }
        phases.put("owned", secondsSince(faultNanos, reactivations.getString("owned")));
        phases.put("answered", secondsSince(faultNanos, reactivations.getString("answered")));
        return phases;
    }

    /**
     * Returns the index of the oldest node for {@code KILL_OLDEST}, and otherwise the highest index among the other
     * nodes.
     */
    private int chooseVictim(FailoverFault fault) throws IOException, InterruptedException {
        String oldest = cluster.child(0)
                .ask("oldest", NamedValues.empty(), COMMAND_TIMEOUT)
                .getString("address");
        return IntStream.range(0, cluster.children().size())
                .filter(nodeIndex ->
                        cluster.endpoint(nodeIndex).address().equals(oldest) == (fault == FailoverFault.KILL_OLDEST))
                .reduce((first, last) -> last)
                .orElseThrow();
    }

    private void injectFault(FailoverFault fault, int nodeIndex) throws IOException, InterruptedException {
        switch (fault) {
            case KILL, KILL_OLDEST -> cluster.child(nodeIndex).kill();
            case VANISH -> {
                cluster.child(nodeIndex).kill();
                network.isolate(nodeIndex);
            }
            case PAUSE -> cluster.child(nodeIndex).pause();
            case CUT -> network.isolate(nodeIndex);
        }
    }

    /** Replaces the node that failed last, if any, and waits until the replacement hosts its share of the entities. */
    void replaceFailedNode() throws IOException, InterruptedException {
        if (failedNode.isEmpty()) {
            return;
        }
        int nodeIndex = failedNode.getAsInt();
        int otherIndex = nodeIndex == 0 ? 1 : 0;
        cluster.child(nodeIndex).kill();
        network.heal(nodeIndex);
        cluster.replaceNode(nodeIndex, otherIndex);
        awaitRebalanced(nodeIndex, otherIndex);
    }

    private void awaitRebalanced(int nodeIndex, int otherIndex) throws IOException, InterruptedException {
        NamedValues pidParams =
                NamedValues.empty().with("pid", cluster.child(nodeIndex).pid());
        int minEntities = shards / cluster.children().size() / 2;
        int previous = 0;
        int stablePolls = 0;
        for (int poll = 0; stablePolls < STABLE_POLLS; poll++) {
            if (poll == MAX_POLLS) {
                throw new IllegalStateException("Shards did not rebalance: the new node hosts " + previous + " of "
                        + shards + " entities after " + poll + " polls");
            }
            Thread.sleep(POLL_INTERVAL.toMillis());
            int current = cluster.child(otherIndex)
                    .ask("count-in", pidParams, COMMAND_TIMEOUT)
                    .getInt("entities");
            stablePolls = current == previous && current >= minEntities ? stablePolls + 1 : 0;
            previous = current;
        }
    }

    private static double[] secondsSince(long startNanos, String commaSeparatedNanos) {
        return Arrays.stream(commaSeparatedNanos.split(",", -1))
                .mapToDouble(instant -> (Long.parseLong(instant) - startNanos) / 1e9)
                .toArray();
    }

    @Override
    public void close() throws IOException {
        try (network) {
            cluster.close();
        }
    }
}
