package dev.muster.faults.nftables;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.muster.faults.Attachment;
import dev.muster.faults.NetworkMode;
import dev.muster.faults.link.Direction;
import dev.muster.faults.link.LinkFaults;
import dev.muster.faults.link.LinkState;
import dev.muster.faults.proxy.ProxyNetwork;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
@Tag("extended")
class NftablesNetworkTest {
    private static final long GONE_SECONDS = 60;

    @BeforeEach
    void assumeNftables() {
        Optional<String> why = NftablesNetwork.unavailable();
        assumeTrue(why.isEmpty(), () -> "needs nftables, but " + why.orElse(""));
    }

    @Test
    void each_node_keeps_its_own_loopback_address() throws Exception {
        try (NftablesNetwork network = NftablesNetwork.open()) {
            Attachment one = network.attach("n1");
            Attachment two = network.attach("n2");

            assertThat(network.mode()).isEqualTo(NetworkMode.NFTABLES);
            assertThat(one.host()).matches("127\\.[0-9]+\\.[0-9]+\\.1").isEqualTo(one.bindHost());
            assertThat(two.host()).isNotEqualTo(one.host());
            assertThat(two.port()).isEqualTo(one.port()).isEqualTo(one.bindPort());
            assertThat(one.commandPrefix()).isEmpty();
            assertThat(network.attach("n1")).isEqualTo(one);
        }
    }

    @Test
    void two_networks_of_one_process_have_different_addresses() throws Exception {
        try (NftablesNetwork first = NftablesNetwork.open();
                NftablesNetwork second = NftablesNetwork.open()) {
            assertThat(first.attach("n1").host())
                    .isNotEqualTo(second.attach("n1").host());
        }
    }

    @Test
    void networks_that_open_at_the_same_time_have_different_addresses() throws Exception {
        CyclicBarrier start = new CyclicBarrier(4);
        ExecutorService threads = Executors.newFixedThreadPool(4);
        try {
            List<Future<NftablesNetwork>> opening = new ArrayList<>();
            for (int each = 0; each < 4; each++) {
                opening.add(threads.submit(() -> {
                    start.await();
                    return NftablesNetwork.open();
                }));
            }
            SortedSet<String> hosts = new TreeSet<>();
            for (Future<NftablesNetwork> each : opening) {
                try (NftablesNetwork network = each.get()) {
                    hosts.add(network.attach("n1").host());
                }
            }
            assertThat(hosts).hasSize(4);
        } finally {
            threads.shutdown();
        }
    }

    @Test
    void a_proxy_of_the_same_process_has_other_addresses() throws Exception {
        try (ProxyNetwork proxy = ProxyNetwork.open(1);
                NftablesNetwork network = NftablesNetwork.open()) {
            assertThat(network.attach("n1").host())
                    .isNotEqualTo(proxy.attach("n1").host());
        }
    }

    @Test
    void an_address_that_is_in_use_is_skipped() throws Exception {
        try (NftablesNetwork network = NftablesNetwork.open()) {
            Attachment one = network.attach("n1");
            InetAddress next = InetAddress.getByName(one.host().replaceAll("1$", "2"));
            try (ServerSocket holder = new ServerSocket(one.port(), 1, next)) {
                assertThat(network.attach("n2").host())
                        .isNotEqualTo(holder.getInetAddress().getHostAddress());
            }
        }
    }

    @Test
    void nothing_is_left_after_close_and_other_tables_stay() throws Exception {
        NftClient nftClient = NftClient.create();
        String foreign = "other_" + ProcessHandle.current().pid();
        nftClient.apply("table ip " + foreign + " { }\n");
        try {
            NftablesNetwork network = NftablesNetwork.open();
            network.attach("n1");
            network.attach("n2");
            network.set(new Direction("n1", "n2"), LinkState.CLEAR.cut());
            assertThat(network.describe())
                    .contains("n1>n2: CUT", "chain arriving_1_2", "counter cut_1_2", "table ip " + network.tableName());

            network.close();
            network.close();

            assertThat(nftClient.dumpTable(network.tableName())).contains("No such file or directory");
            assertThat(nftClient.dumpTable(foreign)).contains("table ip " + foreign);
            assertThat(network.describe()).contains("closed");
            assertThatThrownBy(() -> network.attach("n3")).isInstanceOf(IllegalStateException.class);
        } finally {
            nftClient.delete(foreign);
        }
    }

    @Test
    void the_table_of_a_killed_process_is_removed() throws Exception {
        Process process = forked();
        try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
            String table = output.readLine();
            assertThat(NftClient.create().dumpTable(table)).contains("cut_1_2");

            process.destroyForcibly().waitFor();

            awaitGone(table);
        } finally {
            process.destroyForcibly();
        }
    }

    @Test
    void a_silenced_connection_delivers_nothing_and_a_new_one_from_its_port_works() throws Exception {
        try (NftablesNetwork network = NftablesNetwork.open()) {
            InetAddress from = InetAddress.getByName(network.attach("n1").host());
            InetAddress to = InetAddress.getByName(network.attach("n2").host());
            int port = network.attach("n2").port();
            try (ServerSocket server = new ServerSocket(port, 5, to)) {
                int sourcePort;
                try (Socket dead = new Socket(to, port, from, 0);
                        Socket accepted = server.accept()) {
                    sourcePort = dead.getLocalPort();

                    assertThat(network.silenceConnections(new Direction("n2", "n1"), any -> true))
                            .isZero();
                    assertThat(network.silenceConnections(new Direction("n1", "n2"), any -> true))
                            .isEqualTo(1);

                    for (Socket end : List.of(dead, accepted)) {
                        end.getOutputStream().write(1);
                        end.setSoTimeout(300);
                        end.setSoLinger(true, 0);
                    }
                    for (Socket end : List.of(dead, accepted)) {
                        assertThatThrownBy(() -> end.getInputStream().read())
                                .isInstanceOf(SocketTimeoutException.class);
                    }
                }
                try (Socket next = new Socket(to, port, from, sourcePort);
                        Socket accepted = server.accept()) {
                    next.getOutputStream().write(7);
                    assertThat(accepted.getInputStream().read()).isEqualTo(7);
                }
            }
        }
    }

    @Test
    void a_rejecting_firewall_resets_and_refuses_connections_until_it_is_removed() throws Exception {
        try (NftablesNetwork network = NftablesNetwork.open()) {
            InetAddress from = InetAddress.getByName(network.attach("n1").host());
            InetAddress to = InetAddress.getByName(network.attach("n2").host());
            List<Direction> link = List.of(new Direction("n1", "n2"), new Direction("n2", "n1"));
            LinkState rejecting = new LinkState(LinkState.Passage.REJECT, LinkFaults.NONE);
            try (ServerSocket server = new ServerSocket(0, 5, to);
                    Socket existing = new Socket(to, server.getLocalPort(), from, 0)) {
                existing.setSoTimeout(10_000);

                link.forEach(direction -> network.set(direction, rejecting));
                existing.getOutputStream().write(1);

                assertThatThrownBy(() -> existing.getInputStream().read()).hasMessageContaining("reset");
                assertThatThrownBy(() -> new Socket(to, server.getLocalPort(), from, 0).close())
                        .isInstanceOf(ConnectException.class)
                        .hasMessageContaining("refused");
                link.forEach(direction -> network.set(direction, LinkState.CLEAR));
                new Socket(to, server.getLocalPort(), from, 0).close();
            }
        }
    }

    @Test
    void tables_of_dead_processes_are_swept_at_the_next_start() throws Exception {
        Process process = new ProcessBuilder("true").start();
        process.waitFor();
        String dead = NftClient.tableName(process.pid(), 1);
        NftClient nftClient = NftClient.create();
        nftClient.apply("table ip " + dead + " { }\n");

        NftablesNetwork.open().close();

        assertThat(nftClient.dumpTable(dead)).contains("No such file or directory");
    }

    private static void awaitGone(String table) throws IOException {
        NftClient nftClient = NftClient.create();
        long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(GONE_SECONDS);
        while (nftClient.dumpTable(table).contains("chain")) {
            assertThat(System.nanoTime() - deadlineNanos).as("after 10 s").isNegative();
        }
    }

    private static Process forked() throws IOException {
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Cutting.class.getName())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    /** A child process that cuts one direction of a link and waits to be killed. */
    static final class Cutting {
        private Cutting() {}

        public static void main(String[] arguments) throws IOException {
            NftablesNetwork network = NftablesNetwork.open();
            network.attach("n1");
            network.attach("n2");
            network.set(new Direction("n1", "n2"), LinkState.CLEAR.cut());
            System.out.println(network.tableName());
            System.out.flush();
            // Block until this process is killed or its parent exits.
            while (System.in.read() >= 0) {}
        }
    }
}
