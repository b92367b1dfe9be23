package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.faults.Attachment;
import dev.muster.faults.namespaces.NamespaceNetwork;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.testkit.limits.CpuLimit;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs processes that are configured only with a PostgreSQL URL and TLS files: no seeds, host, port or profile. */
@Tag("slow")
class StoreDiscoveryIT {
    private static final Duration PATIENCE = Duration.ofMinutes(6);
    private static final String PASSWORD = "not-a-secret";
    private static final int NODES = 3;

    private final List<PipedNode> started = new ArrayList<>();
    private final Map<String, String> environment = new HashMap<>();
    private PostgresqlServer server;

    @TempDir
    private Path folder;

    @BeforeEach
    void startServer() {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        server = PostgresqlServer.shared();
        environment.put("MUSTER_DISCOVERY_METHOD", "store");
    }

    @AfterEach
    void killNodes() {
        started.forEach(PipedNode::kill);
    }

    @Test
    void nodes_in_separate_namespaces_are_all_replaced_at_new_addresses_and_lose_nothing() throws Exception {
        NamespaceNetwork.unavailable().ifPresent(Assumptions::abort);
        createTlsFiles();
        UnixDomainSocketAddress socket = UnixDomainSocketAddress.of(folder.resolve("store"));
        try (NamespaceNetwork network = NamespaceNetwork.open(1);
                ServerSocketChannel toServer = SocketRelay.start(
                        socket, new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port()))) {
            Attachment database = network.attach("database");
            Process relay = PipedNode.javaCommand(
                            database.commandPrefix(),
                            SocketRelay.class,
                            "5432",
                            toServer.getLocalAddress().toString())
                    .start();
            try {
                assertThat(relay.inputReader().readLine()).isEqualTo("listening");
                environment.put(
                        "MUSTER_PERSISTENCE_POSTGRESQL_URL",
                        server.createDatabase().replaceFirst("//[^/]*", "//" + database.host() + ":5432")
                                + "&sslmode=disable");
                replaceAllNodesTwice(network);
            } finally {
                relay.destroyForcibly();
            }
        }
    }

    /** Replaces the nodes one at a time and gracefully, and then all at once after a kill. */
    private void replaceAllNodesTwice(NamespaceNetwork network) throws Exception {
        List<PipedNode> first = startCluster(network);
        long rounds = 0;
        List<PipedNode> second = new ArrayList<>();
        for (PipedNode old : first) {
            assertThat(old.addToAll()).containsOnly(++rounds);
            PipedNode replacement = startIn(network);
            second.add(replacement);
            awaitMembers(List.of(replacement), NODES + 1);
            assertThat(old.stop()).isEqualTo(143);
            awaitMembers(second, NODES);
            assertThat(replacement.addToAll()).containsOnly(++rounds);
        }
        second.forEach(PipedNode::kill);

        for (PipedNode node : startCluster(network)) {
            assertThat(node.addToAll()).containsOnly(++rounds);
        }
    }

    @Test
    void three_nodes_with_a_fifth_of_a_core_each_form_a_cluster_and_none_exits() throws Exception {
        environment.put("MUSTER_PERSISTENCE_POSTGRESQL_URL", server.createDatabase());
        List<CpuLimit> limits = new ArrayList<>();
        try {
            for (int count = 0; count < NODES; count++) {
                PipedNode node = start(List.of());
                limits.add(new CpuLimit("n" + count, node.pid()));
                limits.get(count).set(0.2);
            }

            awaitMembers(started, NODES);

            long rounds = 0;
            for (PipedNode node : started) {
                assertThat(node.addToAll()).containsOnly(++rounds);
            }
            awaitMembers(started, NODES);
        } finally {
            killNodes();
            limits.forEach(CpuLimit::close);
        }
    }

    private List<PipedNode> startCluster(NamespaceNetwork network) throws IOException {
        List<PipedNode> nodes = new ArrayList<>();
        while (nodes.size() < NODES) {
            nodes.add(startIn(network));
        }
        awaitMembers(nodes, NODES);
        return nodes;
    }

    private PipedNode startIn(NamespaceNetwork network) throws IOException {
        return start(network.attach("n" + started.size()).commandPrefix());
    }

    /** Each node has its own lock directory, as in a container, so no exit can be proved. */
    private PipedNode start(List<String> commandPrefix) throws IOException {
        environment.put(
                "MUSTER_DOWNING_LOCK_DIRECTORY",
                folder.resolve("locks" + started.size()).toString());
        PipedNode node = PipedNode.start(commandPrefix, environment);
        started.add(node);
        return node;
    }

    private static void awaitMembers(List<PipedNode> nodes, int count) {
        await().atMost(PATIENCE).until(() -> nodes.stream().allMatch(node -> node.memberCount() == count));
    }

    private void createTlsFiles() throws IOException, InterruptedException {
        Path keys = folder.resolve("node.p12");
        Process keytool = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "keytool")
                                .toString(),
                        "-genkeypair",
                        "-keyalg",
                        "EC",
                        "-dname",
                        "CN=shop",
                        "-keystore",
                        keys.toString(),
                        "-storepass",
                        PASSWORD)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        assertThat(keytool.waitFor()).isZero();
        environment.put("MUSTER_TLS_KEY_STORE", keys.toString());
        environment.put(
                "MUSTER_TLS_TRUST_STORE",
                Files.copy(keys, folder.resolve("trust.p12")).toString());
        environment.put("MUSTER_TLS_PASSWORD", PASSWORD);
    }
}
