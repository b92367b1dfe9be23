package dev.muster.postgresql;

import static java.util.stream.Collectors.joining;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A PostgreSQL primary and its standbys, each in its own network namespace, with the operations of a failover manager.
 * A commit waits for any one standby.
 *
 * <p>Unlike a {@link PostgresqlServer}, these servers are unreachable from this JVM, so they are managed with
 * {@code psql} from inside their namespaces. They exit with this JVM. Not thread safe.
 */
public final class ReplicatedPostgresql implements AutoCloseable {
    private static final String USER = "muster";
    private static final List<String> SETTINGS = List.of(
            "synchronous_standby_names=ANY 1 (standby)",
            // Retains enough WAL for a standby that was cut off for a while.
            "wal_keep_size=256MB",
            // A killed server would leave files in /dev/shm. With mmap they are in its own directory.
            "dynamic_shared_memory_type=mmap",
            // Without these, a broken replication connection is noticed only after a minute.
            "wal_receiver_timeout=15s",
            "wal_sender_timeout=15s");

    private final String password = UUID.randomUUID().toString();
    private final List<Server> servers;
    private Server primary;

    /**
     * The place of one server.
     *
     * @param address the IP address on which the server listens
     * @param commandPrefix the arguments that run a command in the network namespace that has this address
     */
    public record Host(String address, List<String> commandPrefix) {}

    private ReplicatedPostgresql(List<Host> hosts, int primaryIndex) {
        servers = hosts.stream().map(Server::new).toList();
        primary = servers.get(primaryIndex);
    }

    /** Starts a server on each host, and returns once all standbys are streaming. */
    public static ReplicatedPostgresql start(List<Host> hosts, int primaryIndex) {
        ReplicatedPostgresql group = new ReplicatedPostgresql(hosts, primaryIndex);
        try {
            group.primary.initialize();
            group.primary.start();
            group.restoreStandbys();
            return group;
        } catch (RuntimeException failure) {
            group.close();
            throw failure;
        }
    }

    /** Returns a JDBC URL that lists all servers, including the user and the password. */
    public String url() {
        return servers.stream()
                .map(server -> server.address)
                .collect(joining(
                        ",", "jdbc:postgresql://", "/postgres?sslmode=disable&user=" + USER + "&password=" + password));
    }

    /** Returns the index of the host that has the primary. */
    public int primaryIndex() {
        return servers.indexOf(primary);
    }

    /** Stops the primary, promotes the standby that has received the most WAL, and makes the others follow that one. */
    public void failOver() {
        primary.stop();
        primary = runningStandbys().stream()
                .max(Comparator.comparing(
                        standby -> new BigInteger(standby.query("SELECT pg_last_wal_receive_lsn() - '0/0'"))))
                .orElseThrow();
        if (!primary.isTrue("pg_promote(true, 120)")) {
            throw new IllegalStateException("Timed out after 120 s promoting the standby at " + primary.address);
        }
        for (Server standby : runningStandbys()) {
            standby.query("ALTER SYSTEM SET primary_conninfo = '" + primaryConnection() + "'");
            standby.query("SELECT pg_reload_conf()");
        }
    }

    /** Replaces each stopped server with a new standby, and waits until all standbys are streaming. */
    public void restoreStandbys() {
        for (Server server : servers) {
            if (server.process == null) {
                server.copyPrimary();
                server.start();
            }
        }
        // The query sleeps, because starting psql in a tight loop would take a whole processor.
        String allStreaming = "count(DISTINCT client_addr) = " + (servers.size() - 1)
                + " FROM pg_sleep(0.5), pg_stat_replication WHERE state = 'streaming' AND sync_state = 'quorum'";
        try {
            primary.running().await("all standbys to stream", () -> primary.isTrue(allStreaming));
        } catch (IllegalStateException timeout) {
            throw new IllegalStateException(
                    "Not all standbys are streaming:\n"
                            + primary.query("SELECT client_addr, state, sync_state, write_lag FROM pg_stat_replication")
                            + runningStandbys().stream()
                                    .map(standby -> "\n" + standby.running().log())
                                    .collect(joining()),
                    timeout);
        }
    }

    /** Stops all servers and deletes their data. */
    @Override
    public void close() {
        for (Server server : servers) {
            server.stop();
            server.directory.delete();
        }
    }

    private List<Server> runningStandbys() {
        return servers.stream()
                .filter(server -> server != primary && server.process != null)
                .toList();
    }

    private String primaryConnection() {
        return "host=" + primary.address + " user=" + USER + " password=" + password
                + " application_name=standby connect_timeout=5";
    }

    private final class Server {
        private final String address;
        private final ServerDirectory directory;
        private @Nullable ServerProcess process;

        Server(Host host) {
            address = host.address();
            directory = ServerDirectory.temporary("muster-postgresql-", host.commandPrefix());
        }

        void initialize() {
            directory.write("password", password);
            PostgresqlServer.initialize(directory);
            directory.write(
                    "data/pg_hba.conf",
                    "host all all samenet scram-sha-256\nhost replication all samenet scram-sha-256\n");
        }

        void copyPrimary() {
            directory.run("rm", "-rf", "data");
            runClient("pg_basebackup", primary, "-D", "data", "--checkpoint=fast", "--no-sync", "--no-manifest");
            directory.write("data/standby.signal", "");
            directory.write("data/postgresql.auto.conf", "primary_conninfo = '" + primaryConnection() + "'\n");
        }

        void start() {
            List<String> command = new ArrayList<>(List.of(Programs.postgresql("postgres"), "-D", "data"));
            SETTINGS.forEach(setting -> command.addAll(List.of("-c", setting)));
            command.addAll(List.of("-h", address, "-k", ""));
            ServerProcess started = new ServerProcess(directory, "QUIT", command);
            process = started;
            started.await(
                    "PostgreSQL to start",
                    () -> !started.isAlive() || started.log().contains("database system is ready to accept"));
            if (!started.isAlive()) {
                throw new IllegalStateException("PostgreSQL failed to start at " + address + ":\n" + started.log());
            }
        }

        /** Shuts down immediately, which neither waits for a standby nor acknowledges a waiting commit. */
        void stop() {
            ServerProcess running = process;
            if (running != null) {
                running.signal("QUIT");
                running.awaitExit();
                process = null;
            }
        }

        ServerProcess running() {
            if (process == null) {
                throw new IllegalStateException("The server at " + address + " is not running");
            }
            return process;
        }

        boolean isTrue(String expression) {
            return query("SELECT " + expression).equals("t");
        }

        String query(String sql) {
            return runClient("psql", this, "-XAt", "-d", "postgres", "-c", sql).strip();
        }

        private String runClient(String program, Server target, String... arguments) {
            List<String> command = new ArrayList<>(List.of(Programs.postgresql(program)));
            command.addAll(List.of("-h", target.address, "-U", USER, "--no-password"));
            command.addAll(List.of(arguments));
            return directory.run(Map.of("PGPASSWORD", password), command);
        }
    }
}
