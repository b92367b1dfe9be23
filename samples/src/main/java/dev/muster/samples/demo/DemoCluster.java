package dev.muster.samples.demo;

import dev.muster.faults.Attachment;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The node processes of one demo, all on this machine and sharing one journal. Thread safe. */
final class DemoCluster implements AutoCloseable {
    private static final Duration START_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(3);
    private static final int MAX_NODES = 7;

    /** The setting of Pekko by which the network knows whose connection it is. */
    private static final String OUTBOUND_HOST_SETTING = "pekko.remote.artery.advanced.tcp.outbound-client-hostname";

    private final Path directory;
    private final DemoNetwork network;
    private final DemoStore store;
    private final HttpClient http = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(Duration.ofSeconds(2))
            .build();
    private final List<DemoNodeProcess> nodes = new ArrayList<>();
    private int lastNumber;
    private boolean isClosed;

    /** A cluster without nodes whose logs go to {@code directory}, on a network and a store that it closes with itself. */
    DemoCluster(Path directory, DemoNetwork network, DemoStore store) {
        this.directory = directory;
        this.network = network;
        this.store = store;
    }

    /**
     * Starts the first nodes, the second and third at once, and waits until all are up.
     *
     * @throws IllegalStateException if one does not come up; the message says why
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
     * Starts one node more and waits until it is up.
     *
     * @throws IllegalStateException if it does not come up, or there are enough; the message says why
     */
    DemoNodeProcess addNode() throws IOException, InterruptedException {
        if (liveNodes().size() >= MAX_NODES) {
            throw new IllegalStateException("The demo runs at most " + MAX_NODES + " nodes on one machine");
        }
        return startNode(allocateNodeName());
    }

    /**
     * Starts those nodes again that have ended by themselves, each at its place, and waits until they are up.
     *
     * @return the new processes
     * @throws IllegalStateException if one does not come up; the message says why
     */
    List<DemoNodeProcess> restartExitedNodes() throws IOException, InterruptedException {
        List<String> names = new ArrayList<>();
        synchronized (this) {
            nodes.stream().filter(DemoNodeProcess::hasExitedOnItsOwn).forEach(node -> names.add(node.name()));
            nodes.removeIf(DemoNodeProcess::hasExitedOnItsOwn);
        }
        List<DemoNodeProcess> started = new ArrayList<>();
        for (String name : names) {
            started.add(startNode(name));
        }
        return started;
    }

    private DemoNodeProcess startNode(String name) throws IOException, InterruptedException {
        List<String> seeds = liveNodes().stream()
                .map(DemoNodeProcess::startupFuture)
                .filter(up -> up.isDone() && !up.isCompletedExceptionally())
                .map(up -> up.join().cluster())
                .toList();
        DemoNodeProcess started = launch(name, seeds);
        awaitUp(started);
        return started;
    }

    /** The file with the token of all nodes, a new one for each demo. */
    Path tokenFile() {
        return directory.resolve("token");
    }

    /** A temporary file is made so that only its owner reads it. */
    private void writeToken() throws IOException {
        Path temporaryFile = Files.createTempFile(Files.createDirectories(directory), "token", "");
        Files.writeString(temporaryFile, UUID.randomUUID() + "\n");
        Files.move(temporaryFile, tokenFile(), StandardCopyOption.REPLACE_EXISTING);
    }

    /** The network between the nodes. */
    DemoNetwork network() {
        return network;
    }

    /** Whether each living node shows exactly the living ones as members, all reachable. */
    boolean isConverged() throws InterruptedException {
        List<DemoNodeProcess> liveNodes = liveNodes();
        SortedSet<String> names = new TreeSet<>();
        liveNodes.forEach(node -> names.add(node.name()));
        for (DemoNodeProcess node : liveNodes) {
            Optional<DemoState> state = client(node).fetchState();
            if (state.isEmpty() || !state.get().reachableNames().equals(names)) {
                return false;
            }
        }
        return true;
    }

    /** The nodes whose processes live. */
    synchronized List<DemoNodeProcess> liveNodes() {
        return nodes.stream().filter(DemoNodeProcess::isAlive).toList();
    }

    /** A client of one node's page. */
    NodeClient client(DemoNodeProcess node) {
        return new NodeClient(http, node.startupFuture().join().page());
    }

    /** The node on which the entity counter lives, as the first node says that knows. */
    Optional<DemoNodeProcess> findVisitsOwner() throws InterruptedException {
        for (DemoNodeProcess node : liveNodes()) {
            Optional<String> owner =
                    client(node).fetchState().map(state -> state.visits().owner());
            Optional<DemoNodeProcess> found = liveNodes().stream()
                    .filter(candidate -> owner.isPresent() && candidate.name().equals(owner.get()))
                    .findFirst();
            if (found.isPresent()) {
                return found;
            }
        }
        return Optional.empty();
    }

    /** Ends all nodes, by force where asking is not enough. */
    @Override
    public void close() {
        List<DemoNodeProcess> all;
        synchronized (this) {
            isClosed = true;
            all = List.copyOf(nodes);
        }
        all.forEach(DemoNodeProcess::requestStop);
        try {
            all.forEach(node -> node.awaitExitOrKill(STOP_TIMEOUT));
        } finally {
            network.close();
            store.close();
        }
    }

    /** The name of a node that was not there before. A log of that name is of an earlier demo. */
    private synchronized String allocateNodeName() throws IOException {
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
        flags.add("-Dmuster.web-token-file=" + tokenFile());
        attachment.map(DemoCluster::addressFlags).ifPresent(flags::addAll);
        String data = directory.resolve("data").toString();
        List<String> arguments =
                List.of("--port", port, "--web", "0", "--data", data, "--seeds", String.join(",", seeds));
        DemoNodeProcess node = new DemoNodeProcess(name, flags, arguments, directory);
        nodes.add(node);
        node.onExit(() -> reportExitToPeers(node));
        return node;
    }

    /** Who has started a process knows first that it has ended. */
    private void reportExitToPeers(DemoNodeProcess exited) {
        if (exited.startupFuture().isDone() && !exited.startupFuture().isCompletedExceptionally()) {
            liveNodes()
                    .forEach(other ->
                            other.notifyPeerExited(exited.startupFuture().join()));
        }
    }

    /** System properties count like a configuration file, so they say what the command line of a node cannot. */
    private static List<String> addressFlags(Attachment attachment) {
        return List.of(
                "-Dmuster.host=" + attachment.host(),
                "-Dmuster.bind-host=" + attachment.bindHost(),
                "-Dmuster.bind-port=" + attachment.bindPort(),
                "-D" + OUTBOUND_HOST_SETTING + "=" + attachment.host());
    }

    private static void awaitUp(DemoNodeProcess node) throws InterruptedException {
        try {
            node.startupFuture().get(START_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | CompletionException e) {
            Throwable cause = e.getCause();
            throw new IllegalStateException(cause == null ? e.toString() : cause.getMessage(), e);
        } catch (TimeoutException e) {
            throw new IllegalStateException(
                    node.name() + " did not come up within " + START_TIMEOUT.toSeconds() + " s; see " + node.logFile(),
                    e);
        }
    }
}
