package dev.muster.postgresql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Tag("real-time")
class PostgresqlServerTest {
    private static final String CREATE = "CREATE TABLE t AS SELECT 'stored' AS v";
    private static final String READ = "SELECT v FROM t";

    @BeforeAll
    static void requireInstalled() {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
    }

    @Test
    void rejects_a_wrong_password() {
        assertThatThrownBy(() -> query(PostgresqlServer.shared().url() + "x", "SELECT 1"))
                .hasMessageContaining("password authentication failed");
    }

    @Test
    void keeps_data_and_url_across_a_kill_and_a_new_start(@TempDir Path directory) throws SQLException {
        String url;
        try (PostgresqlServer server = PostgresqlServer.start(directory)) {
            url = server.url();
            server.execute(CREATE);
            server.kill();
            server.restart();
            assertThat(server.log()).contains("automatic recovery in progress");
        }

        try (PostgresqlServer server = PostgresqlServer.start(directory, "max_connections=17")) {
            assertThat(query(url, READ)).isEqualTo("stored");
            assertThat(query(server.url(), "SHOW max_connections")).isEqualTo("17");
        }
    }

    @Test
    void does_not_respond_while_paused() throws SQLException {
        PostgresqlServer server = PostgresqlServer.shared();
        try (Connection connection = DriverManager.getConnection(server.url());
                Statement statement = connection.createStatement()) {
            connection.setNetworkTimeout(Runnable::run, 300);
            server.pause();
            try {
                assertThatThrownBy(() -> statement.execute("SELECT 1")).hasRootCauseMessage("Read timed out");
            } finally {
                server.resume();
            }
        }

        assertThat(query(server.url(), "SHOW fsync")).isEqualTo("on");
    }

    @Test
    void clients_reach_a_promoted_standby_directly_and_through_pgbouncer() throws SQLException {
        PgBouncer.unavailableReason().ifPresent(Assumptions::abort);
        try (PostgresqlServer primary = PostgresqlServer.start();
                PostgresqlServer standby = primary.startStandby(true);
                PgBouncer bouncer = PgBouncer.start(primary)) {
            primary.execute(CREATE);
            assertThat(query(bouncer.url("postgres"), READ)).isEqualTo("stored");

            primary.kill();
            standby.promote();
            bouncer.retarget(standby);

            assertThat(query(PostgresqlServer.multiHostUrl("postgres", primary, standby), READ))
                    .isEqualTo("stored");
            assertThat(query(bouncer.url("postgres"), "SHOW port")).isEqualTo(Integer.toString(standby.port()));
        }
    }

    @Test
    void a_stopped_asynchronous_standby_misses_later_writes() throws SQLException {
        try (PostgresqlServer primary = PostgresqlServer.start();
                PostgresqlServer standby = primary.startStandby(false)) {
            standby.stop();
            primary.execute(CREATE);
            primary.stop();

            standby.restart();
            standby.promote();

            assertThat(query(standby.url(), "SELECT to_regclass('t')")).isNull();
        }
    }

    @Test
    void its_certificate_passes_full_verification() throws SQLException {
        PostgresqlServer server = PostgresqlServer.shared();

        String url = server.url() + "&sslmode=verify-full&sslrootcert=" + server.enableTls();

        assertThat(query(url, "SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()"))
                .isEqualTo("t");
    }

    @Test
    void a_restore_discards_writes_made_after_the_dump() throws SQLException {
        PostgresqlServer server = PostgresqlServer.shared();
        String database = PostgresqlServer.databaseOf(server.createDatabase());
        server.execute(database, CREATE);
        Path dump = server.dump(database);
        server.execute(database, "UPDATE t SET v = 'later'");

        String url = server.restore(dump, database);

        assertThat(query(url, READ)).isEqualTo("stored");
    }

    @Test
    void exits_when_its_jvm_is_killed(@TempDir Path directory) throws IOException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Process jvm = new ProcessBuilder(
                        java, "-cp", System.getProperty("java.class.path"), Owner.class.getName(), directory.toString())
                .start();
        List<ProcessHandle> processes;
        try (BufferedReader output = jvm.inputReader(StandardCharsets.UTF_8)) {
            assertThat(output.lines()).contains("started");
            processes = jvm.descendants().toList();
        } finally {
            jvm.destroyForcibly();
        }

        assertThat(processes)
                .hasSizeGreaterThan(3)
                .allSatisfy(process -> assertThat(process.onExit()).succeedsWithin(Duration.ofMinutes(1)));
    }

    static final class Owner {
        private Owner() {}

        public static void main(String[] arguments) throws InterruptedException {
            PostgresqlServer.start(Path.of(arguments[0]));
            System.out.println("started");
            System.out.close();
            Thread.sleep(Duration.ofMinutes(2).toMillis());
        }
    }

    private static String query(String url, String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(sql)) {
            assertThat(row.next()).isTrue();
            return row.getString(1);
        }
    }
}
