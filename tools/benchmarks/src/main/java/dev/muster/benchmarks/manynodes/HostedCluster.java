package dev.muster.benchmarks.manynodes;

import dev.muster.benchmarks.measure.BuildVariant;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The parent's handle to a cluster whose nodes run in one or two {@link NodeHost} JVMs. The main JVM runs the load. If
 * there is a second one, it has the first node and every fourth after it, and exists to be killed.
 *
 * <p>A method throws {@link IllegalStateException} if the cluster does not complete the step within the limit.
 */
final class HostedCluster implements AutoCloseable {
    /**
     * The compiler threads must not end, because their CPU time is subtracted. Without a lock directory, nodes cannot
     * prove each other's exit, as on separate hosts.
     */
    private static final List<String> JVM_FLAGS = List.of(
            "-Xmx6g",
            "-XX:+UseG1GC",
            "-XX:-UseDynamicNumberOfCompilerThreads",
            "-Dmuster.downing.lock-directory=/dev/null");

    static final int SEEDS = 3;

    private static final int CONCURRENT_STARTS = 4;
    private static final int MAX_BUSY_SECONDS = 20;

    /** Below the ephemeral ports, of which the nodes' own connections take thousands. */
    private static final int FIRST_PORT = 25_000;

    private static final int LAST_PORT = 32_000;

    private final List<BenchProcess> jvms = new ArrayList<>();
    private final Map<Integer, BenchProcess> jvmByPort = new LinkedHashMap<>();
    private final BuildVariant variant;
    private final NamedValues params;
    private final Path directory;
    private final Duration commandTimeout;
    private final List<String> jvmFlags;
    private final Map<Long, MessageCounts> messagesByPid = new HashMap<>();
    private int nextPort = FIRST_PORT;

    /** Creates a cluster without JVMs, which keeps its store and logs in {@code directory}. */
    HostedCluster(BuildVariant variant, RunSettings settings, Path directory) {
        this.variant = variant;
        this.directory = directory;
        jvmFlags = jvmFlags(settings);
        params = NamedValues.empty()
                .with("tuned", settings.isTuned())
                .with("subject", variant.subject())
                .with("entities", settings.entities())
                .with("limit", settings.limit().toSeconds())
                .with("data", directory.resolve("data"));
        // A command waits at most twice, and should report its own timeout.
        commandTimeout = settings.limit().multipliedBy(2).plusSeconds(30);
    }

    static List<String> jvmFlags(RunSettings settings) {
        return settings.isTuned()
                ? Stream.concat(JVM_FLAGS.stream(), JvmTuning.FLAGS.stream()).toList()
                : JVM_FLAGS;
    }

    /** Starts the main JVM, or the second one if that is running. */
    void launchJvm() throws IOException, InterruptedException {
        Path log = directory.resolve("jvm-" + jvms.size() + ".log");
        BenchProcess jvm = variant.start(NodeHost.class, jvmFlags, params.with("log", log));
        jvms.add(jvm);
        jvm.awaitReady();
    }

    boolean hasLedger() {
        return variant.subject().equals("muster");
    }

    int size() {
        return jvmByPort.size();
    }

    long mainPid() {
        return jvms.get(0).pid();
    }

    /** Starts four nodes at a time, reports each new size, and then waits until the membership has settled. */
    void growTo(int target, IntConsumer onProgress) throws IOException, InterruptedException {
        while (size() < target) {
            start(Math.min(CONCURRENT_STARTS, target - size()));
            onProgress.accept(size());
            awaitSpareCpu();
        }
        awaitSettled();
    }

    /**
     * A node is ready before its shards have moved and its code is compiled. Without this wait, that work would pile up
     * from step to step on the shared processors.
     */
    private void awaitSpareCpu() throws InterruptedException {
        for (int second = 0; second < MAX_BUSY_SECONDS; second++) {
            Duration before = cpuTime();
            Thread.sleep(1_000);
            if (cpuTime().minus(before).toMillis() < 750L * Runtime.getRuntime().availableProcessors()) {
                return;
            }
        }
    }

    private Duration cpuTime() {
        return jvms.stream()
                .flatMap(jvm -> ProcessHandle.of(jvm.pid()).stream())
                .flatMap(process -> process.info().totalCpuDuration().stream())
                .reduce(Duration.ZERO, Duration::plus);
    }

    /** Starts nodes concurrently, on new ports, and waits until they are ready. */
    void start(int count) throws IOException, InterruptedException {
        List<Integer> ports = new ArrayList<>();
        for (int started = 0; started < count; started++) {
            int port = nextFreePort();
            ports.add(port);
            jvmByPort.put(port, jvms.get(size() % 4 == 0 ? jvms.size() - 1 : 0));
        }
        String seeds =
                NodeHost.formatPorts(jvmByPort.keySet().stream().limit(SEEDS).toList());
        for (BenchProcess jvm : jvms) {
            List<Integer> own = ports.stream()
                    .filter(port -> jvm.equals(jvmByPort.get(port)))
                    .toList();
            jvm.sendCommand(
                    "start",
                    NamedValues.empty().with("ports", NodeHost.formatPorts(own)).with("seeds", seeds));
        }
        awaitReplies();
    }

    /** Stops the oldest node and every fourth after it, gracefully and at once. */
    void stopQuarter() throws IOException, InterruptedException {
        List<Integer> ports = new ArrayList<>(jvmByPort.keySet());
        Collections.rotate(ports, -ports.indexOf(oldestPort()));
        stop(IntStream.range(0, size() / 4)
                .mapToObj(index -> ports.get(4 * index))
                .toList());
    }

    /** Stops all nodes but the {@code remaining} that started first, gracefully and at once. */
    void shrinkTo(int remaining) throws IOException, InterruptedException {
        stop(jvmByPort.keySet().stream().skip(remaining).toList());
    }

    boolean isOldestInSecondJvm() throws IOException, InterruptedException {
        return jvms.get(1).equals(jvmByPort.get(oldestPort()));
    }

    /** Kills the second JVM with SIGKILL. */
    void killSecondJvm() {
        try (BenchProcess killed = jvms.remove(1)) {
            killed.kill();
            jvmByPort.values().removeIf(killed::equals);
        }
    }

    /** Waits until every node has a lease, and sees exactly the running nodes as members that are up and reachable. */
    void awaitSettled() throws IOException, InterruptedException {
        askAll("settle", NamedValues.empty().with("members", size()));
    }

    /** Waits until every entity has answered a new request. All nodes of the main JVM send some of them. */
    void awaitAnswers() throws IOException, InterruptedException {
        ask("read-all");
    }

    /** Sends one keyed increment to each entity, without waiting for the replies. */
    void incrementAllEntities() throws IOException, InterruptedException {
        ask("increment-all");
    }

    /** Starts {@code rate} keyed increments and as many replicated writes per second. */
    void startLoad(int rate) throws IOException, InterruptedException {
        jvms.get(0).ask("start-load", NamedValues.empty().with("rate", rate), commandTimeout);
    }

    /** Makes {@code count} of each write of the load, at {@code rate} per second. */
    void write(int count, int rate) throws IOException, InterruptedException {
        jvms.get(0).ask("write", NamedValues.empty().with("count", count).with("rate", rate), commandTimeout);
    }

    void stopLoad() throws IOException, InterruptedException {
        ask("stop-load");
    }

    /** Returns the results of {@link ReplicatedLoad#awaitConvergence}. */
    NamedValues awaitConvergence() throws IOException, InterruptedException {
        return ask("converge");
    }

    /** Returns the results of {@link KeyedLoad#audit}. */
    NamedValues audit() throws IOException, InterruptedException {
        return ask("audit");
    }

    /** Returns the health of all nodes since the previous call. */
    ClusterHealth takeHealth() throws IOException, InterruptedException {
        return askAll("health", NamedValues.empty()).stream()
                .map(ClusterHealth::fromValues)
                .reduce(ClusterHealth::plus)
                .orElseThrow();
    }

    /** Returns the messages that all nodes have sent so far. A killed JVM's are those of the last call before. */
    MessageCounts countMessages() throws IOException, InterruptedException {
        List<NamedValues> replies = askAll("messages", NamedValues.empty());
        for (int index = 0; index < replies.size(); index++) {
            messagesByPid.put(jvms.get(index).pid(), MessageCounts.fromValues(replies.get(index)));
        }
        return messagesByPid.values().stream().reduce(MessageCounts::plus).orElseThrow();
    }

    @Override
    public void close() {
        jvms.forEach(BenchProcess::close);
    }

    private void stop(List<Integer> ports) throws IOException, InterruptedException {
        ports.forEach(jvmByPort::remove);
        askAll("stop", NamedValues.empty().with("ports", NodeHost.formatPorts(ports)));
    }

    private int oldestPort() throws IOException, InterruptedException {
        return ask("oldest").getInt("port");
    }

    private NamedValues ask(String command) throws IOException, InterruptedException {
        return jvms.get(0).ask(command, NamedValues.empty(), commandTimeout);
    }

    private List<NamedValues> askAll(String command, NamedValues arguments) throws IOException, InterruptedException {
        for (BenchProcess jvm : jvms) {
            jvm.sendCommand(command, arguments);
        }
        return awaitReplies();
    }

    /** Takes every JVM's reply even if one has failed, so that the next command does not get a stale reply. */
    private List<NamedValues> awaitReplies() throws InterruptedException {
        List<NamedValues> replies = new ArrayList<>();
        List<IllegalStateException> failures = new ArrayList<>();
        for (BenchProcess jvm : jvms) {
            try {
                replies.add(jvm.awaitReply(commandTimeout));
            } catch (IllegalStateException failure) {
                failures.add(failure);
            }
        }
        if (!failures.isEmpty()) {
            throw failures.get(0);
        }
        return replies;
    }

    private int nextFreePort() throws IOException {
        while (nextPort <= LAST_PORT) {
            try (ServerSocket socket = new ServerSocket(nextPort++, 1, InetAddress.getLoopbackAddress())) {
                return socket.getLocalPort();
            } catch (BindException inUse) {
                // Try the next port.
            }
        }
        throw new IOException("Failed to find a free port from " + FIRST_PORT + " to " + LAST_PORT);
    }
}
