package dev.muster.samples.demo;

import dev.muster.faults.Attachment;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The node processes of one demo. They all run on this machine and share one journal. Thread safe. */
final class DemoCluster implements AutoCloseable {
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(3);
    static final int MAX_NODES = 7;

    /**
     * The Pekko setting for the source address of outbound connections, by which the network identifies the connecting
     * node.
     */
    private static final String OUTBOUND_HOST_SETTING = "pekko.remote.artery.advanced.tcp.outbound-client-hostname";

    private final Path directory;
    private final DemoNetwork network;
    private final DemoStore store;
    private final StartupWait startupWait = new StartupWait(Duration.ofSeconds(15), System.out);
    private final HttpClient http = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(Duration.ofSeconds(2))
            .build();
    private final List<DemoNodeProcess> nodes = new ArrayList<>();
    private final Supplier<List<String>> jvmFlags;
    /** The node that was last started to form the cluster again, after all others had gone. */
    private @Nullable DemoNodeProcess founder;

    private @Nullable URI launcher;
    private int lastNumber;
    private boolean isClosed;

    /**
     * Creates an empty cluster whose logs go to {@code directory}. Closing the cluster also closes the network and the
     * store.
     */
    DemoCluster(Path directory, DemoNetwork network, DemoStore store) {
        this(directory, network, store, List::of);
    }

    /** Creates an empty cluster whose nodes get additional JVM flags. The supplier is called once for each launch. */
    DemoCluster(Path directory, DemoNetwork network, DemoStore store, Supplier<List<String>> jvmFlags) {
        this.jvmFlags = jvmFlags;
        this.directory = directory;
        this.network = network;
        this.store = store;
    }

    /**
     * Starts the first node, then the second and third in parallel, and waits until all three are up.
     *
     * @throws IllegalStateException if a node does not come up
     */
    List<DemoNodeProcess> startInitialNodes() throws IOException, InterruptedException {
        writeToken();
        DemoNodeProcess first = launch(allocateNodeName(), List.of());
        awaitUp(first);
        List<String> seed = List.of(first.startupFuture().join().cluster());
        List<DemoNodeProcess> others = List.of(launch(allocateNodeName(), seed), launch(allocateNodeName(), seed));
        for (DemoNodeProcess other : others) {
            awaitUp(other);
        }
        return liveNodes();
    }

    /**
     * Starts a node under a new name and waits until it is up.
     *
     * @throws IllegalStateException if the node does not come up, or the maximum number of nodes is already running
     */
    DemoNodeProcess addNode() throws IOException, InterruptedException {
        DemoNodeProcess started = launchJoining(allocateNodeName());
        awaitUp(started);
        return started;
    }

    /**
     * Restarts the nodes that shut themselves down, under their previous names, and waits until they are up.
     *
     * @return the new processes
     * @throws IllegalStateException if a node does not come up
     */
    List<DemoNodeProcess> restartExitedNodes() throws IOException, InterruptedException {
        List<DemoNodeProcess> started = new ArrayList<>();
        for (DemoNodeProcess node : allNodes()) {
            if (node.state() == DemoNodeProcess.State.EXITED) {
                started.add(launchJoining(node.name()));
                awaitUp(started.get(started.size() - 1));
            }
        }
        return started;
    }

    /**
     * Starts a node that joins the others, without waiting for it. It replaces the exited process of that name, if any.
     *
     * @throws IllegalStateException if no node can be started at the moment
     */
    synchronized DemoNodeProcess launchJoining(String name) throws IOException {
        List<DemoNodeProcess> live = liveNodes();
        List<String> seeds = live.stream()
                .flatMap(node -> node.addresses().stream())
                .map(DemoNodeProcess.StartupInfo::cluster)
                .toList();
        if (live.size() >= MAX_NODES) {
            throw new IllegalStateException("The demo runs at most " + MAX_NODES + " nodes on one machine");
        } else if (seeds.isEmpty() && founder != null && founder.isAlive()) {
            throw new IllegalStateException("Wait until " + founder.name() + " has formed the cluster");
        } else if (seeds.isEmpty()) {
            live.forEach(DemoNodeProcess::kill); // They are waiting for seeds that have died.
            founder = launch(name, seeds);
            return founder;
        }
        return launch(name, seeds);
    }

    /** Returns the file with the console token that all nodes share. Each run of the demo generates a new token. */
    Path tokenFile() {
        return directory.resolve("token");
    }

    /** Writes the token through a temporary file, because temporary files are created readable only by their owner. */
    private void writeToken() throws IOException {
        Path temporaryFile = Files.createTempFile(Files.createDirectories(directory), "token", "");
        Files.writeString(temporaryFile, UUID.randomUUID() + "\n");
        Files.move(temporaryFile, tokenFile(), StandardCopyOption.REPLACE_EXISTING);
    }

    /** Gives present and future nodes the launcher's address, from which their pages read the processes and the cut. */
    synchronized void announceLauncher(URI address) {
        launcher = address;
        liveNodes().forEach(node -> node.notifyLauncherAddress(address));
    }

    DemoNetwork network() {
        return network;
    }

    /** Returns the latest process of each name, whether it is running or not. */
    synchronized List<DemoNodeProcess> allNodes() {
        return List.copyOf(nodes);
    }

    synchronized List<DemoNodeProcess> liveNodes() {
        return nodes.stream().filter(DemoNodeProcess::isAlive).toList();
    }

    /** Returns a client for the HTTP API of the node. */
    NodeClient client(DemoNodeProcess node) {
        return new NodeClient(http, node.startupFuture().join().page());
    }

    /** Returns the node that owns the visits counter, according to the first node that reports a live owner. */
    Optional<DemoNodeProcess> findVisitsOwner() throws InterruptedException {
        for (DemoNodeProcess node : liveNodes()) {
            Optional<String> owner = node.state() == DemoNodeProcess.State.RUNNING
                    ? client(node).fetchState().map(state -> state.visits().owner())
                    : Optional.empty();
            Optional<DemoNodeProcess> found = liveNodes().stream()
                    .filter(candidate -> owner.isPresent() && candidate.name().equals(owner.get()))
                    .findFirst();
            if (found.isPresent()) {
                return found;
            }
        }
        return Optional.empty();
    }

    /** Stops all nodes gracefully, and kills those that do not exit in time. */
    @Override
    public void close() {
        List<DemoNodeProcess> all;
        synchronized (this) {
            isClosed = true;
            all = List.copyOf(nodes);
        }
        all.stream()
                .filter(node -> node.state() == DemoNodeProcess.State.PAUSED)
                .forEach(DemoNodeProcess::kill);
        all.forEach(DemoNodeProcess::requestStop);
        try {
            all.forEach(node -> node.awaitExitOrKill(STOP_TIMEOUT));
        } finally {
            network.close();
            store.close();
        }
    }

    /** Returns an unused node name and deletes any log file that an earlier demo left under that name. */
    synchronized String allocateNodeName() throws IOException {
        lastNumber++;
        String name = "n" + lastNumber;
        Files.deleteIfExists(directory.resolve(name + ".log"));
        return name;
    }

    private synchronized DemoNodeProcess launch(String name, List<String> seeds) throws IOException {
        if (isClosed) {
            throw new IllegalStateException("The demo is shutting down");
        }
        Optional<Attachment> attachment = network.attach(name);
        String port =
                attachment.map(address -> Integer.toString(address.port())).orElse("0");
        List<String> flags = new ArrayList<>(store.jvmFlags());
        flags.addAll(jvmFlags.get());
        flags.add("-Dmuster.web-token-file=" + tokenFile());
        flags.add("-Dmuster.join-timeout=10m"); // The default is too short on a busy machine.
        attachment.map(DemoCluster::addressJvmFlags).ifPresent(flags::addAll);
        String data = directory.resolve("data").toString();
        List<String> arguments =
                List.of("--port", port, "--web", "0", "--data", data, "--seeds", String.join(",", seeds));
        DemoNodeProcess node = new DemoNodeProcess(name, flags, store.environment(), arguments, directory);
        nodes.removeIf(previous -> previous.name().equals(name));
        nodes.add(node);
        if (launcher != null) {
            node.notifyLauncherAddress(launcher);
        }
        node.onExit(() -> reportExitToPeers(node));
        return node;
    }

    /** Notifies the other nodes of an exit, which the parent process sees sooner than their failure detectors do. */
    private void reportExitToPeers(DemoNodeProcess exited) {
        exited.addresses().ifPresent(info -> liveNodes().forEach(other -> other.notifyPeerExited(info)));
    }

    /**
     * Passes the addresses as system properties, which Muster reads like a configuration file, because a node has no
     * command-line options for them.
     */
    private static List<String> addressJvmFlags(Attachment attachment) {
        return List.of(
                "-Dmuster.host=" + attachment.host(),
                "-Dmuster.bind-host=" + attachment.bindHost(),
                "-Dmuster.bind-port=" + attachment.bindPort(),
                "-D" + OUTBOUND_HOST_SETTING + "=" + attachment.host());
    }

    private void awaitUp(DemoNodeProcess node) throws InterruptedException {
        startupWait.await(node.name(), node.startupFuture(), node::cpuTime, node.logFile());
    }
}
