package dev.muster.cassandra;

import dev.muster.cassandra.CassandraServer.Endpoint;
import dev.muster.cassandra.CassandraServer.LaunchOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Several Cassandra servers on 127.0.0.1, 127.0.0.2 and so on, each in its own process with 768 MB of heap. Tests can
 * freeze, resume, kill and restart each one. The servers end with this process, even if they are frozen and this
 * process is killed. Requires a POSIX shell. Not thread safe.
 *
 * <pre>{@code
 * try (CassandraRing ring = CassandraRing.start(folder, Options.of(3).withPaxos(PaxosVariant.V1))) {
 *     ring.server(2).kill();
 *     // A quorum is still up.
 *     ring.server(2).restart();
 * }
 * }</pre>
 *
 * <p>Every server is a seed and has a fixed token, so all of them start at the same time and none has to bootstrap.
 */
public final class CassandraRing implements AutoCloseable {
    private static final int MAX_SERVERS = 5;
    private static final int MAX_PORT = 65_535;
    private static final Duration GOSSIP_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final List<String> JVM_FLAGS = List.of(
            "-Xms768m",
            "-Xmx768m",
            // Cassandra otherwise closes its standard output, and with it the log, once it has started.
            "-Dcassandra-foreground=yes",
            // The gossip quarantine delay defaults to a multiple of the ring delay, which is zero here. Without this
            // flag, peers that are still starting would be evicted from gossip.
            "-Dcassandra.gossip_quarantine_delay_ms=60000");

    /**
     * A frozen JVM cannot watch its parent, so a shell waits for the parent's pipe to close and then kills the server.
     */
    private static final String WATCHDOG = "trap '' HUP INT TERM; read -r line; kill -KILL \"$0\"";

    private final Options options;
    private final RingLayout layout;
    private final List<Server> servers;

    /**
     * The shape of a ring.
     *
     * @param servers the number of servers, from 2 to 5
     * @param port the port for clients on every server; 0 chooses a free one
     * @param paxos the protocol for conditional writes
     * @param commitLog when the commit log is synced
     */
    public record Options(int servers, int port, PaxosVariant paxos, CommitLogSync commitLog) {
        /** Throws {@link IllegalArgumentException} if the number of servers or the port is out of range. */
        public Options {
            if (servers < 2 || servers > MAX_SERVERS) {
                throw new IllegalArgumentException("a ring must have 2 to " + MAX_SERVERS + " servers, was " + servers);
            }
            if (port < 0 || port > MAX_PORT) {
                throw new IllegalArgumentException("port must be between 0 and " + MAX_PORT + ", was " + port);
            }
        }

        /**
         * Returns options with a free port, Paxos v2 and a commit log that is synced before each write is acknowledged.
         */
        public static Options of(int servers) {
            return new Options(servers, 0, PaxosVariant.V2, CommitLogSync.BATCH);
        }

        /** Returns a copy with the given port for clients. */
        public Options withPort(int port) {
            return new Options(servers, port, paxos, commitLog);
        }

        /** Returns a copy with the given Paxos variant. */
        public Options withPaxos(PaxosVariant paxos) {
            return new Options(servers, port, paxos, commitLog);
        }

        /** Returns a copy with the given commit log mode. */
        public Options withCommitLog(CommitLogSync commitLog) {
            return new Options(servers, port, paxos, commitLog);
        }
    }

    private CassandraRing(Path directory, Options options, RingLayout layout) {
        this.options = options;
        this.layout = layout;
        this.servers = IntStream.rangeClosed(1, options.servers())
                .mapToObj(number -> new Server(number, directory.resolve("server-" + number)))
                .toList();
    }

    /**
     * Starts the servers and waits until each one accepts clients and considers all others up.
     *
     * @param directory where data and logs are stored; an earlier ring of the same size in this directory is reopened
     * @throws IllegalStateException if the ring does not start; the message gives the reason
     */
    public static CassandraRing start(Path directory, Options options) throws IOException, InterruptedException {
        CassandraRing ring = new CassandraRing(
                directory, options, RingLayout.loadOrCreate(directory, options.servers(), options.port()));
        try {
            for (Server server : ring.servers) {
                server.spawn();
            }
            ring.awaitRunningServers();
            return ring;
        } catch (IOException | InterruptedException | RuntimeException failed) {
            ring.close();
            throw failed;
        }
    }

    /** Returns all servers, including those that are frozen or killed. */
    public List<Server> servers() {
        return servers;
    }

    /** Returns the server on {@code 127.0.0.<number>}. Numbers start at 1. */
    public Server server(int number) {
        if (number < 1 || number > servers.size()) {
            throw new IllegalArgumentException("number must be between 1 and " + servers.size() + ", was " + number);
        }
        return servers.get(number - 1);
    }

    /** Returns the contact points, as {@code host:port}. */
    public List<String> addresses() {
        return servers.stream().map(Server::address).toList();
    }

    /** Kills all servers. Their data stays on disk. */
    @Override
    public void close() {
        servers.forEach(Server::kill);
    }

    private void awaitRunningServers() throws IOException, InterruptedException {
        List<Server> running = servers.stream().filter(Server::isRunning).toList();
        for (Server server : running) {
            server.process().awaitAcceptingConnections();
        }
        long deadlineNanos = System.nanoTime() + GOSSIP_TIMEOUT.toNanos();
        for (Server server : running) {
            while (server.liveServers() < running.size()) {
                if (System.nanoTime() - deadlineNanos > 0) {
                    throw new IllegalStateException(
                            "Cassandra at " + server.address() + " did not see all running servers within "
                                    + GOSSIP_TIMEOUT.toSeconds() + " s; its log: " + server.log());
                }
                Thread.sleep(POLL_INTERVAL.toMillis());
            }
        }
    }

    /** One server of the ring. It keeps its address and data across restarts. */
    public final class Server {
        private final int number;
        private final Path directory;
        private @Nullable CassandraServer process;
        private boolean isFrozen;

        private Server(int number, Path directory) {
            this.number = number;
            this.directory = directory;
        }

        /** Returns the address for clients, as {@code host:port}. */
        public String address() {
            return layout.endpoint(number).host() + ":" + layout.port();
        }

        /** Returns the log file, to which every run of this server appends. */
        public Path log() {
            return directory.resolve(CassandraServer.LOG_FILE);
        }

        /**
         * Returns the id of the server's process.
         *
         * @throws IllegalStateException if the server was killed
         */
        public long pid() {
            return process().process().pid();
        }

        /**
         * Suspends the process with {@code SIGSTOP}. Its connections stay open, but it does not respond.
         *
         * @throws IllegalStateException if the server was killed
         */
        public void freeze() throws IOException, InterruptedException {
            signal("STOP");
            isFrozen = true;
        }

        /**
         * Continues a frozen process and waits until the running servers consider each other up.
         *
         * @throws IllegalStateException if the server was killed or does not rejoin
         */
        public void resume() throws IOException, InterruptedException {
            signal("CONT");
            isFrozen = false;
            awaitRunningServers();
        }

        /** Ends the process with {@code SIGKILL} and waits for it to exit. Does nothing if it was killed already. */
        public void kill() {
            if (process != null) {
                process.close();
                process = null;
                isFrozen = false;
            }
        }

        /**
         * Kills the server if necessary, starts it on its old data, and waits until the running servers consider each
         * other up.
         *
         * @throws IllegalStateException if it does not start; the message gives the reason
         */
        public void restart() throws IOException, InterruptedException {
            kill();
            spawn();
            awaitRunningServers();
        }

        /** Kills the server, deletes its data, and lets a new one at its address stream that data from the others. */
        public void replace() throws IOException, InterruptedException {
            kill();
            awaitDown();
            SharedCassandraServer.deleteRecursively(directory);
            Endpoint own = layout.endpoint(number);
            List<String> others = own.seeds().stream()
                    .filter(host -> !host.equals(own.host()))
                    .toList();
            spawn(
                    new Endpoint(own.host(), own.port(), own.storagePort(), others),
                    "",
                    List.of(
                            "-Dcassandra.replace_address_first_boot=" + own.host() + ":" + own.storagePort(),
                            "-Dcassandra.ring_delay_ms=5000"));
            awaitRunningServers();
        }

        private void awaitDown() throws IOException, InterruptedException {
            long deadlineNanos = System.nanoTime() + GOSSIP_TIMEOUT.toNanos();
            for (Server other : servers) {
                while (other.isRunning()
                        && other.liveServers() == servers.size()
                        && System.nanoTime() - deadlineNanos < 0) {
                    Thread.sleep(POLL_INTERVAL.toMillis());
                }
            }
        }

        private void spawn() throws IOException {
            spawn(
                    layout.endpoint(number),
                    "auto_bootstrap: false\ninitial_token: " + layout.token(number) + "\n",
                    List.of());
        }

        private void spawn(Endpoint endpoint, String joinSettings, List<String> joinFlags) throws IOException {
            Files.deleteIfExists(liveServersFile());
            String settings = joinSettings + options.paxos().toYaml() + "\n";
            List<String> flags = new ArrayList<>(JVM_FLAGS);
            flags.addAll(joinFlags);
            flags.add("-D" + CassandraMain.LIVE_SERVERS_FILE + "="
                    + liveServersFile().toAbsolutePath());
            LaunchOptions launch = new LaunchOptions(settings, flags, ProcessHandle.current());
            CassandraServer started = CassandraServer.spawn(directory, endpoint, options.commitLog(), launch);
            process = started;
            Process watchdog = new ProcessBuilder("sh", "-c", WATCHDOG, Long.toString(pid()))
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start();
            // The watchdog must not outlive the server, whose process id can be reused.
            var unused = started.process().onExit().thenRun(watchdog::destroyForcibly);
        }

        private void signal(String name) throws IOException, InterruptedException {
            if (new ProcessBuilder("sh", "-c", "kill -" + name + " " + pid())
                            .start()
                            .waitFor()
                    != 0) {
                throw new IllegalStateException(
                        "Failed to send SIG" + name + " to Cassandra at " + address() + "; its log: " + log());
            }
        }

        private boolean isRunning() {
            return process != null && !isFrozen;
        }

        private CassandraServer process() {
            if (process == null) {
                throw new IllegalStateException("Cassandra at " + address() + " was killed; restart it first");
            }
            return process;
        }

        private int liveServers() throws IOException {
            String count = Files.exists(liveServersFile()) ? Files.readString(liveServersFile()) : "";
            return count.isEmpty() ? 0 : Integer.parseInt(count);
        }

        private Path liveServersFile() {
            return directory.resolve("live-servers");
        }
    }
}
