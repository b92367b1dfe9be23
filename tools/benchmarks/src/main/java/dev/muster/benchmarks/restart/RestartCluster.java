package dev.muster.benchmarks.restart;

import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.NodeEndpoint;
import dev.muster.benchmarks.measure.BuildVariant;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.HostMachine;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.harness.WorkDirectory;
import dev.muster.runtime.Profile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalInt;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A cluster for the {@code restart} case, with one child JVM per node. A node keeps its address when it is restarted.
 */
final class RestartCluster implements AutoCloseable {
    /** Disables the C2 compiler, because a restart runs cold code while several JVMs share a few processors. */
    static final List<String> JVM_FLAGS = List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx512m");

    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(3);

    private final BuildVariant variant;
    private final Profile profile;
    private final int shards;
    private final int entities;
    private final Path directory = Files.createTempDirectory("muster-bench");
    private final List<NodeEndpoint> endpoints;
    private final List<BenchProcess> children = new ArrayList<>();
    private OptionalInt stoppedNode = OptionalInt.empty();

    /** Starts {@code nodes} nodes concurrently and waits until all have joined. */
    RestartCluster(BuildVariant variant, int nodes, int shards, int entities, Profile profile)
            throws IOException, InterruptedException {
        this.variant = variant;
        this.profile = profile;
        this.shards = shards;
        this.entities = entities;
        this.endpoints = HostMachine.freePorts(nodes).stream()
                .map(port -> new NodeEndpoint("127.0.0.1", port))
                .toList();
        try {
            for (int nodeIndex = 0; nodeIndex < nodes; nodeIndex++) {
                children.add(launch(nodeIndex, 0));
            }
            for (BenchProcess child : children) {
                child.awaitReady();
            }
        } catch (IOException | InterruptedException | RuntimeException e) {
            close();
            throw e;
        }
    }

    private BenchProcess launch(int nodeIndex, int seedIndex) throws IOException {
        NamedValues params = new BenchNodeConfig(
                        endpoints.get(nodeIndex),
                        endpoints.get(seedIndex),
                        shards,
                        BenchNodeConfig.NO_PASSIVATION,
                        directory.resolve("n" + nodeIndex))
                .toParams()
                .with("kind", variant.subject())
                .with("entities", entities)
                .with("folder", directory)
                .with("places", endpoints.stream().map(NodeEndpoint::address).collect(Collectors.joining(",")));
        List<String> flags = new ArrayList<>(JVM_FLAGS);
        flags.addAll(RestartSubject.fromLabel(variant.subject()).jvmFlags());
        flags.add("-Dmuster.profile=" + profile.name().toLowerCase(Locale.ROOT));
        return BenchProcess.start(
                variant.label() + " " + nodeIndex,
                new BenchProcess.Program(variant.classPath(), RestartNode.class),
                flags,
                params,
                OptionalInt.empty());
    }

    /** Asks all entities from every node, so that the entities are active and each node has cached their locations. */
    void warmUpEntities() throws IOException, InterruptedException {
        for (int nodeIndex = 0; nodeIndex < children.size(); nodeIndex++) {
            ask(nodeIndex, "fill");
        }
    }

    /** Runs a command on one node and returns its result. */
    NamedValues ask(int nodeIndex, String command) throws IOException, InterruptedException {
        return children.get(nodeIndex).ask(command, NamedValues.empty(), COMMAND_TIMEOUT);
    }

    /** Starts fixed-rate asks on all nodes except the excluded ones, and returns the nodes that are sending. */
    List<BenchProcess> startLoadExceptOn(List<Integer> excludedNodes, int asksPerSecond, int seconds)
            throws IOException {
        List<BenchProcess> callers = IntStream.range(0, children.size())
                .filter(other -> !excludedNodes.contains(other))
                .mapToObj(children::get)
                .toList();
        for (BenchProcess caller : callers) {
            caller.sendCommand(
                    "call", NamedValues.empty().with("rate", asksPerSecond).with("seconds", seconds));
        }
        return callers;
    }

    /** Waits for the latency results of a sending node. */
    static NamedValues awaitResult(BenchProcess caller) throws InterruptedException {
        return caller.awaitReply(COMMAND_TIMEOUT);
    }

    /** Kills a node with SIGKILL. */
    void kill(int nodeIndex) {
        children.get(nodeIndex).kill();
        stoppedNode = OptionalInt.of(nodeIndex);
    }

    /** Suspends a node and never resumes it. */
    void pause(int nodeIndex) throws IOException, InterruptedException {
        children.get(nodeIndex).pause();
    }

    /** Makes a node leave gracefully and waits until it has left. */
    void leave(int nodeIndex) throws IOException, InterruptedException {
        ask(nodeIndex, "leave");
        stoppedNode = OptionalInt.of(nodeIndex);
    }

    /**
     * Restarts the node that was last killed or left, and waits until it has joined. Returns false if there is none.
     */
    boolean restartStoppedNode() throws IOException, InterruptedException {
        if (stoppedNode.isEmpty()) {
            return false;
        }
        int nodeIndex = stoppedNode.getAsInt();
        stoppedNode = OptionalInt.empty();
        children.get(nodeIndex).close();
        children.set(nodeIndex, launch(nodeIndex, (nodeIndex + 1) % children.size()));
        children.get(nodeIndex).awaitReady();
        return true;
    }

    @Override
    public void close() throws IOException {
        children.forEach(BenchProcess::kill);
        children.forEach(BenchProcess::close);
        WorkDirectory.deleteRecursively(directory);
    }
}
