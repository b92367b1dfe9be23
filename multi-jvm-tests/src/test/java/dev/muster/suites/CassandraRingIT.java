package dev.muster.suites;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import dev.muster.cassandra.Cassandra;
import dev.muster.cassandra.CassandraRing;
import dev.muster.cassandra.CommitLogSync;
import dev.muster.cassandra.PaxosVariant;
import dev.muster.testkit.Cluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the local Cassandra ring itself. Two servers are enough here; {@link RingFaults} uses three. */
@Tag("slow")
class CassandraRingIT {
    @TempDir
    Path folder;

    @Test
    void a_ring_does_not_start_if_its_port_is_taken_on_any_address() throws IOException {
        try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.2"))) {
            CassandraRing.Options options = CassandraRing.Options.of(2).withPort(other.getLocalPort());

            assertThatThrownBy(() -> CassandraRing.start(folder, options))
                    .hasMessageContaining("port " + other.getLocalPort() + " is in use");
        }
    }

    @Test
    void a_directory_reopens_with_other_settings_but_not_with_another_ring_size() throws Exception {
        OnCassandra.requireServer();
        CassandraRing.start(folder, CassandraRing.Options.of(2)).close();
        CassandraRing.Options changed =
                CassandraRing.Options.of(2).withPaxos(PaxosVariant.V1).withCommitLog(CommitLogSync.GROUP);

        assertThatThrownBy(() -> CassandraRing.start(folder, CassandraRing.Options.of(3)))
                .hasMessageContaining("holds a ring of 2 servers, not 3");
        try (CassandraRing ring = CassandraRing.start(folder, changed)) {
            OnCassandra.reachedAt(ring.server(1).address());
            try (CqlSession session = OnCassandra.connect()) {
                assertThat(session.getMetadata().getNodes()).hasSize(2);
                assertThat(setting(session, "paxos_variant")).isEqualTo("v1");
                assertThat(setting(session, "commitlog_sync")).isEqualTo("group");
            }
        }
    }

    @Test
    void frozen_servers_end_when_the_command_is_killed() throws Exception {
        OnCassandra.requireServer();
        Process command = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Cassandra.class.getName(),
                        "--with-parent",
                        "--servers",
                        "2",
                        "--port",
                        "0",
                        "--data",
                        folder.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        List<ProcessHandle> servers;
        try {
            assertThat(command.inputReader(UTF_8).readLine())
                    .matches("READY 127.0.0.1:\\d+,127.0.0.2:\\d+ datacenter1");
            servers = command.children().filter(CassandraRingIT::isRunningJava).toList();
            assertThat(servers).hasSize(2);
            for (ProcessHandle server : servers) {
                assertThat(new ProcessBuilder("sh", "-c", "kill -STOP " + server.pid())
                                .start()
                                .waitFor())
                        .isZero();
            }
        } finally {
            command.destroyForcibly();
        }

        await().atMost(Cluster.PATIENCE).until(() -> servers.stream().noneMatch(CassandraRingIT::isRunningJava));
    }

    /** A zombie process counts as alive, but has no command. */
    private static boolean isRunningJava(ProcessHandle process) {
        return process.info().command().filter(path -> path.endsWith("java")).isPresent();
    }

    private static String setting(CqlSession session, String name) {
        SimpleStatement query =
                SimpleStatement.newInstance("SELECT value FROM system_views.settings WHERE name = ?", name);
        return session.execute(query.setTimeout(Cluster.PATIENCE)).one().getString("value");
    }
}
