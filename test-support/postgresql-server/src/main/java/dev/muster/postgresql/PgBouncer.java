package dev.muster.postgresql;

import static dev.muster.postgresql.ServerProcess.HOST;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A real PgBouncer in transaction mode on a free loopback port, in front of all databases and users of a {@link
 * PostgresqlServer}. It exits with this JVM.
 */
public final class PgBouncer implements AutoCloseable {
    private static final String NOT_INSTALLED = "PgBouncer is not installed; run .ci/install-packages --full";
    private static final String CONFIG = "pgbouncer.ini";

    private final ServerDirectory directory = ServerDirectory.temporary("muster-pgbouncer-");
    private final int port = ServerProcess.freePort();
    private final PostgresqlServer firstTarget;
    private final List<String> settings;
    private final ServerProcess process;

    private PgBouncer(Path program, PostgresqlServer server, List<String> settings) {
        this.firstTarget = server;
        this.settings = settings;
        directory.write("users.txt", "\"" + server.user() + "\" \"" + server.password() + "\"\n");
        writeConfig(server);
        process = new ServerProcess(directory, "KILL", List.of(program.toString(), CONFIG));
    }

    /** Returns why PgBouncer cannot be started on this machine, or nothing if it can. */
    public static Optional<String> unavailableReason() {
        return Programs.find("pgbouncer").isEmpty() ? Optional.of(NOT_INSTALLED) : PostgresqlServer.unavailableReason();
    }

    /**
     * Starts PgBouncer and waits until it accepts connections.
     *
     * @param settings entries of the {@code [pgbouncer]} section, such as {@code default_pool_size=2}
     */
    public static PgBouncer start(PostgresqlServer server, String... settings) {
        Path program = Programs.find("pgbouncer").orElseThrow(() -> new IllegalStateException(NOT_INSTALLED));
        PgBouncer bouncer = new PgBouncer(program, server, List.of(settings));
        Runtime.getRuntime().addShutdownHook(new Thread(bouncer::close, "pgbouncer-cleanup"));
        ServerProcess process = bouncer.process;
        process.await(
                "PgBouncer to start", () -> !process.isAlive() || process.log().contains("process up"));
        if (!process.isAlive()) {
            throw new IllegalStateException("PgBouncer failed to start:\n" + process.log());
        }
        return bouncer;
    }

    public int port() {
        return port;
    }

    /**
     * Returns the JDBC URL of a database through PgBouncer, including the user and the password. It leaves the driver's
     * defaults unchanged, so it does not disable server-side prepared statements.
     */
    public String url(String database) {
        return firstTarget.urlAt(HOST + ":" + port, database);
    }

    /** Sends new transactions to another server, such as a promoted standby. Clients stay connected. */
    public synchronized void retarget(PostgresqlServer server) {
        if (!server.password().equals(firstTarget.password())) {
            throw new IllegalArgumentException("server must be the first target or one of its standbys");
        }
        writeConfig(server);
        // Unlike SIGHUP, the console command returns only after the configuration has been reloaded.
        String console = "host=" + HOST + " port=" + port + " dbname=pgbouncer user=" + server.user();
        directory.run(
                Map.of("PGPASSWORD", server.password()),
                List.of(Programs.postgresql("psql"), "-X", "--no-password", "-c", "RELOAD", console));
    }

    /** Stops PgBouncer and disconnects its clients. The server keeps running. */
    @Override
    public synchronized void close() {
        process.signal("KILL");
        process.awaitExit();
        directory.delete();
    }

    private void writeConfig(PostgresqlServer server) {
        directory.write(CONFIG, """
                [databases]
                * = host=%1$s port=%2$s auth_user=%3$s
                [pgbouncer]
                listen_addr = %1$s
                listen_port = %4$s
                unix_socket_dir =
                pool_mode = transaction
                auth_type = scram-sha-256
                auth_file = users.txt
                admin_users = %3$s
                max_client_conn = 300
                server_login_retry = 1
                ignore_startup_parameters = extra_float_digits
                %5$s
                """.formatted(HOST, server.port(), server.user(), port, String.join("\n", settings)));
    }
}
