package dev.muster.postgresql;

import static dev.muster.postgresql.ServerProcess.HOST;
import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A real PostgreSQL server on a free loopback port, with password authentication and {@code fsync} on.
 *
 * <pre>{@code
 * PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
 * try (PostgresqlServer server = PostgresqlServer.start()) {
 *     String url = server.createDatabase();
 *     server.kill();
 *     server.restart();
 * }
 * }</pre>
 *
 * <p>The programs come from the directory in the environment variable {@code POSTGRESQL_BIN} if it is set, otherwise
 * from the {@code PATH}, otherwise from Debian's newest installed version. Under root they run as the user nobody. The
 * server exits with this JVM, even if the JVM is killed.
 *
 * <p>All methods are thread safe, block until they have taken effect, and throw only unchecked exceptions.
 */
public final class PostgresqlServer implements AutoCloseable {
    private static final String USER = "muster";
    private static final String DEFAULT_DATABASE = "postgres";
    private static final Duration START_RETRY_LIMIT = Duration.ofSeconds(10);

    private static @Nullable PostgresqlServer shared;

    private final ServerDirectory directory;
    private final int port;
    private final String password;
    private final List<String> settings;
    private final List<String> synchronousStandbys = new ArrayList<>();
    private volatile @Nullable ServerProcess process;

    private PostgresqlServer(ServerDirectory directory, int port, String password, List<String> settings) {
        this.directory = directory;
        this.port = port;
        this.password = password;
        this.settings = settings;
    }

    /** Returns why no server can be started on this machine, or nothing if one can. */
    public static Optional<String> unavailableReason() {
        return Programs.postgresqlUnavailableReason();
    }

    /**
     * Starts a server in a temporary directory, which is deleted when the server is closed or the JVM shuts down.
     *
     * @param settings server settings, such as {@code max_connections=20}
     */
    public static PostgresqlServer start(String... settings) {
        requireInstalled();
        PostgresqlServer server = temporary(UUID.randomUUID().toString(), List.of(settings));
        initialize(server.directory);
        server.restart();
        return server;
    }

    /**
     * Starts a server whose data outlives it. A later start in the same directory reuses the data, the port and the
     * password. Under root, the directory is assigned to the user nobody, who must be able to enter its parents.
     *
     * @param settings server settings, such as {@code max_connections=20}
     */
    public static PostgresqlServer start(Path directory, String... settings) {
        requireInstalled();
        ServerDirectory files = ServerDirectory.at(directory);
        if (files.read("port").isEmpty()) {
            files.write("password", UUID.randomUUID().toString());
            files.write("port", Integer.toString(ServerProcess.freePort()));
        }
        int port = Integer.parseInt(files.read("port").strip());
        PostgresqlServer server = new PostgresqlServer(files, port, files.read("password"), List.of(settings));
        if (!Files.exists(files.resolve("data/PG_VERSION"))) {
            initialize(server.directory);
        }
        server.restart();
        return server;
    }

    /**
     * Returns the server that all tests of this JVM share, which accepts 300 connections. Isolate a test with {@link
     * #createDatabase()}. A test that disrupts or reconfigures its server must start its own.
     */
    public static synchronized PostgresqlServer shared() {
        if (shared == null) {
            shared = start("max_connections=300");
        }
        return shared;
    }

    /** Returns a JDBC URL that connects to whichever of the servers is the primary. They must share a password. */
    public static String multiHostUrl(String database, PostgresqlServer... servers) {
        if (Stream.of(servers).map(PostgresqlServer::password).distinct().count() != 1) {
            throw new IllegalArgumentException("servers must be one primary and its standbys");
        }
        String hosts =
                Stream.of(servers).map(server -> HOST + ":" + server.port).collect(joining(","));
        return servers[0].urlAt(hosts, database) + "&targetServerType=primary";
    }

    /** Returns the name of the database in a URL that this class has returned. */
    public static String databaseOf(String url) {
        return url.replaceFirst("^jdbc:postgresql://[^/]*/([^?]*).*", "$1");
    }

    public int port() {
        return port;
    }

    /** Returns the name of the superuser. */
    public String user() {
        return USER;
    }

    public String password() {
        return password;
    }

    /** Returns the JDBC URL of the database {@code postgres}, including the user and the password. */
    public String url() {
        return url(DEFAULT_DATABASE);
    }

    /** Returns the JDBC URL of a database, including the user and the password. */
    public String url(String database) {
        return urlAt(HOST + ":" + port, database);
    }

    /** Creates an empty database with a unique name, and returns its URL. {@link #databaseOf} extracts the name. */
    public String createDatabase() {
        return createDatabase("");
    }

    /** Creates a database with the given options of {@code CREATE DATABASE}, and returns its URL. */
    public String createDatabase(String options) {
        String name = "test_" + UUID.randomUUID().toString().replace("-", "");
        execute("CREATE DATABASE " + name + " " + options);
        return url(name);
    }

    /** Executes SQL as the superuser in the database {@code postgres}. */
    public void execute(String sql) {
        execute(DEFAULT_DATABASE, sql);
    }

    /** Executes SQL as the superuser in the given database. */
    public void execute(String database, String sql) {
        try (Connection connection = DriverManager.getConnection(url(database));
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        } catch (SQLException e) {
            throw failure(e);
        }
    }

    /** Returns what the server has logged, including earlier runs. */
    public String log() {
        return directory.read(ServerProcess.LOG);
    }

    /** Sends {@code SIGKILL} to the postmaster and all its children. Does nothing if the server is not running. */
    public synchronized void kill() {
        ServerProcess running = process;
        if (running != null) {
            running.signalAll("KILL");
            running.awaitExit();
            process = null;
        }
    }

    /** Shuts the server down cleanly, disconnecting its clients. Does nothing if the server is not running. */
    public synchronized void stop() {
        shutDown("INT");
    }

    /** Starts the server again on the same port and data, after stopping it if it is running. */
    public synchronized void restart() {
        stop();
        long deadlineNanos = System.nanoTime() + START_RETRY_LIMIT.toNanos();
        while (true) {
            ServerProcess started = new ServerProcess(directory, "QUIT", serverCommand());
            process = started;
            started.await("PostgreSQL to start", () -> !started.isAlive() || isReady(started));
            if (started.isAlive()) {
                return;
            }
            process = null;
            // The children of a killed server hold its shared memory until they have exited.
            String log = started.log();
            if (!log.contains("pre-existing shared memory block") || System.nanoTime() - deadlineNanos > 0) {
                throw new IllegalStateException(
                        "PostgreSQL failed to start in " + directory.resolve("data") + ":\n" + log);
            }
        }
    }

    /** Suspends all the server's processes with {@code SIGSTOP}. Connections stay open but receive no response. */
    public synchronized void pause() {
        running().signalAll("STOP");
    }

    /** Continues after {@link #pause()}. */
    public synchronized void resume() {
        running().signalAll("CONT");
    }

    /**
     * Starts a streaming standby of this server, with the same settings, user and password. The caller closes it.
     *
     * @param synchronous whether commits on this server wait for the standby, even while the standby is down
     */
    public synchronized PostgresqlServer startStandby(boolean synchronous) {
        PostgresqlServer standby = temporary(password, settings);
        String name = "standby_" + standby.port;
        runClient(standby.directory, "pg_basebackup", "-D", "data", "--checkpoint=fast", "--no-sync", "--no-manifest");
        standby.directory.write("data/standby.signal", "");
        // The last entry wins, so these override what the backup copied from this server.
        String autoConf = "data/postgresql.auto.conf";
        standby.directory.write(
                autoConf,
                standby.directory.read(autoConf) + "synchronous_standby_names = ''\nprimary_conninfo = 'host=" + HOST
                        + " port=" + port + " user=" + USER + " password=" + password + " application_name=" + name
                        + "'\n");
        standby.restart();
        if (synchronous) {
            synchronousStandbys.add(name);
            reconfigure(
                    "synchronous_standby_names",
                    synchronousStandbys.size() + " (" + String.join(", ", synchronousStandbys) + ")");
        }
        String streaming = "EXISTS (SELECT FROM pg_stat_replication WHERE application_name = '" + name
                + "' AND state = 'streaming' AND sync_state = '" + (synchronous ? "sync" : "async") + "')";
        running().await("the standby to stream", () -> isTrue(streaming));
        return standby;
    }

    /** Promotes this standby to a primary. The old primary is not affected. */
    public synchronized void promote() {
        // A query that waited would hold a snapshot, which conflicts with the replay of a standby that lags.
        execute("SELECT pg_promote(false)");
        ServerProcess standby = running();
        standby.await("the promotion", () -> standby.log().contains("database system is ready to accept connections"));
    }

    /**
     * Makes the server accept TLS in addition to plain connections. Requires {@code openssl}.
     *
     * @return the certificate to pass as {@code sslrootcert} with {@code sslmode=verify-full}. It is valid for {@code
     *     127.0.0.1} and {@code localhost}, and for standbys that are started afterward.
     */
    public synchronized Path enableTls() {
        Path certificate = directory.resolve("data/server.crt");
        if (!Files.exists(certificate)) {
            directory.write("data/server.key", "");
            String command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 3650"
                    + " -subj /CN=localhost -addext subjectAltName=DNS:localhost,IP:" + HOST
                    + " -keyout data/server.key -out data/server.crt";
            directory.run(command.split(" ", -1));
        }
        reconfigure("ssl", "on");
        return certificate;
    }

    /** Dumps a database with {@code pg_dump}, and returns the file, which is in this server's directory. */
    public Path dump(String database) {
        Path file = directory.resolve(UUID.randomUUID() + ".dump");
        runClient(directory, "pg_dump", "--format=custom", "--no-sync", "--file=" + file, "--dbname=" + database);
        return file;
    }

    /**
     * Restores a {@linkplain #dump dump} of this or another server with {@code pg_restore}, and returns the URL of the
     * database. If the database exists, its clients are disconnected and it is dropped first.
     */
    public String restore(Path dump, String database) {
        if (!Files.isRegularFile(dump)) {
            throw new IllegalArgumentException("dump must be an existing file, was " + dump);
        }
        String quoted = '"' + database.replace("\"", "\"\"") + '"';
        execute("DROP DATABASE IF EXISTS " + quoted + " WITH (FORCE)");
        execute("CREATE DATABASE " + quoted);
        // Under root, pg_restore runs as another user, who may be unable to enter the directory of the dump.
        Path copy = directory.resolve(UUID.randomUUID() + ".dump");
        try {
            Files.write(copy, Files.readAllBytes(dump));
        } catch (IOException e) {
            throw new UncheckedIOException("Failed to copy " + dump + " to " + copy, e);
        }
        runClient(directory, "pg_restore", "--single-transaction", "--dbname=" + database, copy.toString());
        return url(database);
    }

    /** Stops the server, and deletes its directory if that is temporary. */
    @Override
    public synchronized void close() {
        if (directory.isTemporary()) {
            // An immediate shutdown skips the checkpoint but, unlike SIGKILL, releases the shared memory.
            shutDown("QUIT");
            directory.delete();
        } else {
            stop();
        }
    }

    String urlAt(String hosts, String database) {
        return "jdbc:postgresql://" + hosts + "/" + database + "?user=" + USER + "&password=" + password;
    }

    private static void requireInstalled() {
        unavailableReason().ifPresent(reason -> {
            throw new IllegalStateException(reason);
        });
    }

    private static PostgresqlServer temporary(String password, List<String> settings) {
        ServerDirectory directory = ServerDirectory.temporary("muster-postgresql-");
        directory.write("password", password);
        PostgresqlServer server = new PostgresqlServer(directory, ServerProcess.freePort(), password, settings);
        Runtime.getRuntime().addShutdownHook(new Thread(server::close, "postgresql-cleanup"));
        return server;
    }

    /** Creates a database cluster in {@code data}, with the password that is in the file {@code password}. */
    static void initialize(ServerDirectory directory) {
        directory.run(
                Programs.postgresql("initdb"),
                "--pgdata=data",
                "--username=" + USER,
                "--pwfile=password",
                "--auth=scram-sha-256",
                "--encoding=UTF8",
                "--no-locale",
                "--no-sync");
    }

    private List<String> serverCommand() {
        List<String> command = new ArrayList<>(List.of(Programs.postgresql("postgres"), "-D", "data"));
        // A killed server would leave files in /dev/shm. With mmap they are in its own directory.
        command.addAll(List.of("-c", "dynamic_shared_memory_type=mmap"));
        // Retains enough WAL for a standby that was stopped for a while.
        command.addAll(List.of("-c", "wal_keep_size=256MB"));
        settings.forEach(setting -> command.addAll(List.of("-c", setting)));
        command.addAll(List.of("-h", HOST, "-p", Integer.toString(port), "-k", ""));
        return command;
    }

    /** Reads the status from the lock file, as {@code pg_ctl} does. A killed server leaves its own file behind. */
    private boolean isReady(ServerProcess started) {
        List<String> lines = directory.read("data/postmaster.pid").lines().toList();
        return lines.size() >= 8
                && lines.get(0).equals(Long.toString(started.pid()))
                && lines.get(7).startsWith("ready");
    }

    private void shutDown(String signal) {
        ServerProcess running = process;
        if (running != null) {
            running.signalAll("CONT");
            running.signal(signal);
            running.awaitExit();
            process = null;
        }
    }

    private ServerProcess running() {
        ServerProcess running = process;
        if (running == null) {
            throw new IllegalStateException("The PostgreSQL server on port " + port + " is not running");
        }
        return running;
    }

    private void reconfigure(String setting, String value) {
        execute("ALTER SYSTEM SET " + setting + " = '" + value + "'");
        running().signal("HUP");
        running().await(setting + " to change", () -> isTrue("current_setting('" + setting + "') = '" + value + "'"));
    }

    private boolean isTrue(String expression) {
        try (Connection connection = DriverManager.getConnection(url());
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT " + expression)) {
            return row.next() && row.getBoolean(1);
        } catch (SQLException e) {
            throw failure(e);
        }
    }

    private IllegalStateException failure(SQLException cause) {
        return new IllegalStateException(
                "A statement failed on the PostgreSQL server on port " + port + ": " + cause.getMessage(), cause);
    }

    private void runClient(ServerDirectory workingDirectory, String program, String... arguments) {
        List<String> command = new ArrayList<>(List.of(Programs.postgresql(program)));
        command.addAll(List.of("-h", HOST, "-p", Integer.toString(port), "-U", USER, "--no-password"));
        command.addAll(List.of(arguments));
        workingDirectory.run(Map.of("PGPASSWORD", password), command);
    }
}
