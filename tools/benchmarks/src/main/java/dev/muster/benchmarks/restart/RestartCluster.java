package dev.muster.benchmarks.restart;

import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.NodeEndpoint;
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

/** The nodes of one cluster, each in its own JVM, at addresses that they keep when they are restarted. */
final class RestartCluster implements AutoCloseable {
    /** Code that has not run before has to run at once, and several JVMs share a few processors. */
    static final List<String> JVM_FLAGS = List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx512m");

    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(3);

    private final RestartSubject subject;
    private final Profile profile;
    private final int shards;
    private final int entities;
    private final Path directory = Files.createTempDirectory("muster-bench");
    private final List<NodeEndpoint> endpoints;
    private final List<BenchProcess> children = new ArrayList<>();
    private OptionalInt stoppedNode = OptionalInt.empty();

    /** Starts {@code nodes} nodes at once and waits until all are members. */
    RestartCluster(RestartSubject subject, int nodes, int shards, int entities, Profile profile)
            throws IOException, InterruptedException {
        this.subject = subject;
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
                .with("kind", subject.label())
                .with("entities", entities)
                .with("folder", directory)
                .with("places", endpoints.stream().map(NodeEndpoint::address).collect(Collectors.joining(",")));
        List<String> flags = new ArrayList<>(JVM_FLAGS);
        flags.addAll(subject.jvmFlags());
        flags.add("-Dmuster.profile=" + profile.name().toLowerCase(Locale.ROOT));
        return BenchProcess.start(subject.label() + " " + nodeIndex, RestartNode.class, flags, params);
    }

    /** Has each node ask all entities, so that these exist and it knows where. */
    void warmUpEntities() throws IOException, InterruptedException {
        for (int nodeIndex = 0; nodeIndex < children.size(); nodeIndex++) {
            ask(nodeIndex, "fill");
        }
    }

    /** Has a node do something and returns what it found. */
    NamedValues ask(int nodeIndex, String command) throws IOException, InterruptedException {
        return children.get(nodeIndex).ask(command, NamedValues.empty(), COMMAND_TIMEOUT);
    }

    /** All other nodes ask entities at a fixed rate, for so long. */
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

    /** What a caller has found. */
    static NamedValues awaitResult(BenchProcess caller) throws InterruptedException {
        return caller.awaitReply(COMMAND_TIMEOUT);
    }

    /** Ends a node at once. */
    void kill(int nodeIndex) {
        children.get(nodeIndex).kill();
        stoppedNode = OptionalInt.of(nodeIndex);
    }

    /** Holds a node still for good. */
    void pause(int nodeIndex) throws IOException, InterruptedException {
        children.get(nodeIndex).pause();
    }

    /** Has a node leave in good order, and waits until it has. */
    void leave(int nodeIndex) throws IOException, InterruptedException {
        ask(nodeIndex, "leave");
        stoppedNode = OptionalInt.of(nodeIndex);
    }

    /** Starts the node that has ended once more, and waits until it is a member; false if none has. */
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
