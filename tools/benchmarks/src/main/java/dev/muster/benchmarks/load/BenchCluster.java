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

/** The cluster of one subject, with one child JVM per node and identical JVM flags. Closing it terminates the JVMs. */
public final class BenchCluster implements AutoCloseable {
    /**
     * The flags of every measured JVM. The young generation is small enough for the warm-up to touch all of its pages;
     * otherwise a short run would measure page faults.
     */
    public static final List<String> JVM_FLAGS = List.of("-Xms2g", "-Xmx2g", "-Xmn256m", "-XX:+UseG1GC");

    private final ClusterSpec spec;
    private final Path directory;
    private final NodeLaunchOptions placement;
    private final List<NodeEndpoint> endpoints = new ArrayList<>();
    private final List<BenchProcess> children = new ArrayList<>();

    /**
     * Describes what the nodes of a cluster run.
     *
     * @param main the main class of the child JVMs, which serves the commands of the case
     * @param variant the subject and its build
     * @param minMembers the number of members required before the first shard is allocated
     * @param shards the number of shards per entity type
     * @param passivateAfter the idle timeout of the minimal entities
     */
    public record ClusterSpec(
            Class<?> main, BuildVariant variant, int minMembers, int shards, Duration passivateAfter) {
        /** Creates a spec for a subject built from this checkout. */
        public ClusterSpec(Class<?> main, SubjectKind kind, int minMembers, int shards, Duration passivateAfter) {
            this(main, BuildVariant.ofThisCheckout(kind.label()), minMembers, shards, passivateAfter);
        }
    }

    /**
     * Describes where and with which JVM flags the nodes run.
     *
     * @param endpoints supplies a distinct endpoint for each node
     * @param extraFlags JVM flags that are appended to {@link #JVM_FLAGS} and therefore override them
     */
    public record NodeLaunchOptions(Supplier<NodeEndpoint> endpoints, List<String> extraFlags) {
        public NodeLaunchOptions {
            extraFlags = List.copyOf(extraFlags);
        }
    }

    private BenchCluster(ClusterSpec spec, Path directory, NodeLaunchOptions placement) {
        this.spec = spec;
        this.directory = directory;
        this.placement = placement;
    }

    /** Adds a note with the processor count, the Java version and the JVM flags to the sheet. */
    public static void describeMachine(ResultSheet sheet) {
        describeMachine(sheet, JVM_FLAGS);
    }

    /** Adds the same note for nodes that run with other flags, or with none. */
    public static void describeMachine(ResultSheet sheet, List<String> jvmFlags) {
        sheet.addNote(Runtime.getRuntime().availableProcessors() + " processors, Java " + Runtime.version()
                + ", each node with " + (jvmFlags.isEmpty() ? "the default JVM settings" : String.join(" ", jvmFlags)));
    }

    /** Adds the note of {@link #describeMachine(ResultSheet)} and a note with Pekko's non-default settings. */
    public static void describeMachineAndPekko(ResultSheet sheet) {
        describeMachine(sheet);
        sheet.addNote("stock Pekko: " + StockPekkoNode.describeSettings());
    }

    /** Creates an empty cluster whose nodes will use free loopback ports. */
    public static BenchCluster create(ClusterSpec spec) throws IOException {
        return create(spec, new NodeLaunchOptions(NodeEndpoint::freeLoopback, List.of()));
    }

    /** Creates an empty cluster whose nodes will use the given endpoints and extra JVM flags. */
    public static BenchCluster create(ClusterSpec spec, NodeLaunchOptions placement) throws IOException {
        return new BenchCluster(spec, Files.createTempDirectory("muster-bench"), placement);
    }

    /** Starts {@code count} nodes concurrently and waits until they are Up. */
    public BenchCluster startNodes(int count) throws IOException, InterruptedException {
        return startNodes(count, OptionalInt.empty());
    }

    /**
     * Like {@link #startNodes(int)}, but if {@code firstCore} is present, pins each node to one processor, round-robin
     * from that one.
     */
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

    /**
     * Replaces a terminated node with a new one at the same endpoint, which joins through the running node
     * {@code seedIndex}, and waits until it is Up.
     */
    public void replaceNode(int index, int seedIndex) throws IOException, InterruptedException {
        children.get(index).close();
        children.set(index, launch(index, seedIndex, OptionalInt.empty()));
        children.get(index).awaitReady();
    }

    /** Returns the subject's label in result tables. */
    public String label() {
        return spec.variant().label();
    }

    /** Returns a node by its index in start order. */
    public BenchProcess child(int index) {
        return children.get(index);
    }

    /** Returns all nodes in start order. */
    public List<BenchProcess> children() {
        return List.copyOf(children);
    }

    /** Returns a node's endpoint by its index in start order. */
    public NodeEndpoint endpoint(int index) {
        return endpoints.get(index);
    }

    /** Returns the temporary directory that is deleted when the cluster is closed. */
    public Path directory() {
        return directory;
    }

    @Override
    public void close() throws IOException {
        children.forEach(BenchProcess::close);
        WorkDirectory.deleteRecursively(directory);
    }

    /** Passes settings as system properties, because those apply to all subjects in the same way. */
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
        // Otherwise outbound connections use a different source address and bypass the packet filter between the nodes.
        flags.add("-Dpekko.remote.artery.advanced.tcp.outbound-client-hostname="
                + endpoints.get(index).host());
        BenchProcess.Program program = new BenchProcess.Program(spec.variant().classPath(), spec.main());
        return BenchProcess.start(label() + " " + index, program, flags, params, core);
    }
}
