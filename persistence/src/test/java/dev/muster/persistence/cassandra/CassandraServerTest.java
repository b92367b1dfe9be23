package dev.muster.persistence.cassandra;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.cassandra.CassandraServer;
import dev.muster.cassandra.SharedCassandraServer;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.cassandra.service.CassandraDaemon;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Tag("real-time")
class CassandraServerTest {
    @Test
    void a_server_does_not_start_on_a_port_that_is_in_use(@TempDir Path folder) throws IOException {
        try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            int port = other.getLocalPort();

            assertThatThrownBy(() -> CassandraServer.start(folder, port))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessage("port " + port + " is in use; --port chooses another");
        }
    }

    @Test
    void a_build_shares_one_server() throws IOException, InterruptedException {
        SharedCassandraServer server = TestCassandra.server();

        assertThat(SharedCassandraServer.findOrStart()).isEqualTo(server);
    }

    @Test
    void a_server_exits_when_its_owner_process_is_killed() throws IOException, InterruptedException {
        Process keeper = java(CassandraDaemon.class.getName());
        Process server = java("dev.muster.cassandra.CassandraMain", Long.toString(keeper.pid()));
        assertThat(server.inputReader(UTF_8).readLine()).isEqualTo("running");

        keeper.destroyForcibly();

        assertThat(server.waitFor(1, TimeUnit.MINUTES)).isTrue();
        assertThat(server.exitValue()).isZero();
    }

    private static Process java(String... words) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                pathOf(CassandraServer.class) + File.pathSeparator + pathOf(CassandraDaemon.class)));
        command.addAll(List.of(words));
        return new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
    }

    private static String pathOf(Class<?> type) {
        return type.getProtectionDomain().getCodeSource().getLocation().getPath();
    }
}
