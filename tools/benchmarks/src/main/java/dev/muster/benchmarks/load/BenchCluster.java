package dev.muster.benchmarks.load;

import dev.muster.benchmarks.measure.BuildVariant;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.harness.WorkDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.Supplier;

/** The nodes of one subject, each in its own JVM with the same flags. Closing it ends them. */
public final class BenchCluster implements AutoCloseable {
    /**
     * The flags of every JVM that is measured. New objects lie in so few pages that warm-up touches them all; else a short run would measure
     * the first touch of each.
     */
    public static final List<String> JVM_FLAGS = List.of("-Xms2g", "-Xmx2g", "-Xmn256m", "-XX:+UseG1GC");

    private final ClusterSpec spec;
    private final Path directory;
    private final NodePlacement placement;
    private final List<NodeEndpoint> endpoints = new ArrayList<>();
    private final List<BenchProcess> children = new ArrayList<>();

    /**
     * What a crew is made of.
     *
     * @param main the class that serves the commands of the case
     * @param variant the subject
     * @param minMembers how many nodes must be there before the first shard gets a host
     * @param shards of each entity type
     * @param passivateAfter how long an entity of the light kind may be idle
     */
    public record ClusterSpec(
            Class<?> main, BuildVariant variant, int minMembers, int shards, Duration passivateAfter) {
        /** For a subject of this checkout. */
        public ClusterSpec(Class<?> main, SubjectKind kind, int minMembers, int shards, Duration passivateAfter) {
            this(main, BuildVariant.ofThisCheckout(kind.label()), minMembers, shards, passivateAfter);
        }
    }

    /**
     * Where its nodes live.
     *
     * @param endpoints gives each node a place of its own
     * @param extraFlags of the JVMs there, after {@link #JVM_FLAGS}, so that they win
     */
    public record NodePlacement(Supplier<NodeEndpoint> endpoints, List<String> extraFlags) {
        /** Copies the flags. */
        public NodePlacement {
            extraFlags = List.copyOf(extraFlags);
        }
    }

    private BenchCluster(ClusterSpec spec, Path directory, NodePlacement placement) {
        this.spec = spec;
        this.directory = directory;
        this.placement = placement;
    }

    /** Says in {@code sheet} what is the same for all nodes. */
    public static void describeMachine(ResultSheet sheet) {
        sheet.addNote(Runtime.getRuntime().availableProcessors() + " processors, Java " + Runtime.version()
                + ", each node with " + String.join(" ", JVM_FLAGS));
    }

    /** The same, and what is set on the Pekko side. */
    public static void describeMachineAndPekko(ResultSheet sheet) {
        describeMachine(sheet);
        sheet.addNote("stock Pekko: " + StockPekkoNode.describeSettings());
    }

    /** A crew without nodes. */
    public static BenchCluster create(ClusterSpec spec) throws IOException {
        return create(spec, new NodePlacement(NodeEndpoint::freeLoopback, List.of()));
    }

    /** A crew without nodes, which will live as {@code placement} says. */
    public static BenchCluster create(ClusterSpec spec, NodePlacement placement) throws IOException {
        return new BenchCluster(spec, Files.createTempDirectory("muster-bench"), placement);
    }

    /** Starts {@code count} nodes at once and waits until they are up. */
    public BenchCluster startNodes(int count) throws IOException, InterruptedException {
        return startNodes(count, OptionalInt.empty());
    }

    /** As {@link #startNodes(int)}; the nodes are bound to one processor each, in turn, from {@code firstCore} on. */
    public BenchCluster startNodes(int count, OptionalInt firstCore) throws IOException, InterruptedException {
        int before = children.size();
        try {
            for (int index = before; index < before + count; index++) {
                endpoints.add(placement.endpoints().get());
                children.add(launch(index, 0, coreFor(firstCore, index - before)));
            }
            for (BenchProcess child : children.subList(before, children.size())) {
                child.awaitReady();
            }
            return this;
        } catch (IOException | InterruptedException | RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Starts a node in the place of one that has ended, and waits until it is up; it joins through another that runs. */
    public void replaceNode(int index, int seedIndex) throws IOException, InterruptedException {
        children.get(index).close();
        children.set(index, launch(index, seedIndex, OptionalInt.empty()));
        children.get(index).awaitReady();
    }

    /** The subject. */
    public String label() {
        return spec.variant().label();
    }

    /** A node, in the order of their start. */
    public BenchProcess child(int index) {
        return children.get(index);
    }

    /** All nodes that were started. */
    public List<BenchProcess> children() {
        return List.copyOf(children);
    }

    /** Where a node listens, in the order of their start. */
    public NodeEndpoint endpoint(int index) {
        return endpoints.get(index);
    }

    /** A folder that goes with the crew. */
    public Path directory() {
        return directory;
    }

    @Override
    public void close() throws IOException {
        children.forEach(BenchProcess::close);
        WorkDirectory.deleteRecursively(directory);
    }

    /** System properties reach the configuration of all subjects alike. */
    private List<String> jvmFlags() {
        List<String> flags = new ArrayList<>(JVM_FLAGS);
        flags.add("-Dpekko.cluster.min-nr-of-members=" + spec.minMembers());
        flags.add("-Dpekko.cluster.sharding.rebalance-interval=2s");
        flags.addAll(placement.extraFlags());
        return flags;
    }

    private static OptionalInt coreFor(OptionalInt firstCore, int offset) {
        return firstCore.isEmpty()
                ? firstCore
                : OptionalInt.of(
                        (firstCore.getAsInt() + offset) % Runtime.getRuntime().availableProcessors());
    }

    private BenchProcess launch(int index, int seedIndex, OptionalInt core) throws IOException {
        BenchNodeConfig nodeConfig = new BenchNodeConfig(
                endpoints.get(index),
                endpoints.get(seedIndex),
                spec.shards(),
                spec.passivateAfter(),
                directory.resolve("n" + index));
        NamedValues params =
                nodeConfig.toParams().with("kind", spec.variant().subject()).with("folder", directory);
        List<String> flags = jvmFlags();
        // Else connections leave from another address, and a filter between the nodes' own ones does not see them.
        flags.add("-Dpekko.remote.artery.advanced.tcp.outbound-client-hostname="
                + endpoints.get(index).host());
        BenchProcess.Program program = new BenchProcess.Program(spec.variant().classPath(), spec.main());
        return BenchProcess.start(label() + " " + index, program, flags, params, core);
    }
}
