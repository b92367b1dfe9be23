package dev.muster.cassandra;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * A single Cassandra server in a child process, listening on loopback. The process exits when this JVM does, even if
 * this JVM is killed. Thread safe.
 *
 * <p>Maven copies Cassandra's jars into a directory next to this module's classes. They are on no other class path.
 */
public final class CassandraServer implements AutoCloseable {
    /** The name of the data center, which every client must configure. */
    public static final String DATACENTER = "datacenter1";

    static final String LOG_FILE = "cassandra.log";

    /**
     * The newest Java version that this Cassandra supports. Later versions do not allow it to install a security
     * manager.
     */
    private static final int MAX_JAVA_VERSION = 17;

    /** The environment variable that selects a different JDK for the server. */
    private static final String JAVA_HOME_VARIABLE = "MUSTER_CASSANDRA_JAVA_HOME";

    private static final Duration START_TIMEOUT = Duration.ofMinutes(3);
    private static final int CONNECT_TIMEOUT_MILLIS = 500;
    private static final String LOOPBACK = "127.0.0.1";

    private final Process process;
    private final Endpoint endpoint;
    private final Path logFile;

    /**
     * Custom settings for one server process.
     *
     * @param settings additional lines for its {@code cassandra.yaml}
     * @param flags additional flags for its JVM
     * @param owner the process whose exit stops the server
     */
    record LaunchOptions(String settings, List<String> flags, ProcessHandle owner) {}

    /**
     * Where a server listens.
     *
     * @param port the port for clients
     * @param storagePort the port for other servers, which is the same throughout a ring
     * @param seeds the hosts of all servers in the ring
     */
    record Endpoint(String host, int port, int storagePort, List<String> seeds) {}

    private CassandraServer(Process process, Endpoint endpoint, Path logFile) {
        this.process = process;
        this.endpoint = endpoint;
        this.logFile = logFile;
    }

    /**
     * Starts a server and waits until it accepts connections.
     *
     * @param directory where data and the log are stored; data from an earlier server in this directory is reused
     * @param port the port for clients; 0 chooses a free one
     * @throws IllegalStateException if it does not start; the message gives the reason
     */
    public static CassandraServer start(Path directory, int port) throws IOException, InterruptedException {
        return start(directory, port, new LaunchOptions("", List.of(), ProcessHandle.current()));
    }

    /** Like {@link #start(Path, int)} on a free port, with additional lines in its {@code cassandra.yaml}. */
    public static CassandraServer startWithSettings(String settings, Path directory)
            throws IOException, InterruptedException {
        return start(directory, 0, new LaunchOptions(settings, List.of(), ProcessHandle.current()));
    }

    /** Like {@link #start(Path, int)} on a free port, with JVM flags that override the low-memory defaults. */
    public static CassandraServer startWithFlags(List<String> flags, Path directory)
            throws IOException, InterruptedException {
        return start(directory, 0, new LaunchOptions("", flags, ProcessHandle.current()));
    }

    static CassandraServer start(Path directory, int port, LaunchOptions launch)
            throws IOException, InterruptedException {
        int storagePort = requireFreePort(0);
        Endpoint endpoint = new Endpoint(LOOPBACK, requireFreePort(port), storagePort, List.of(LOOPBACK));
        CassandraServer server = spawn(directory, endpoint, CommitLogSync.PERIODIC, launch);
        try {
            server.awaitAcceptingConnections();
            return server;
        } catch (IllegalStateException | InterruptedException failed) {
            server.close();
            throw failed;
        }
    }

    /** Starts the process without waiting for it to accept clients. */
    static CassandraServer spawn(Path directory, Endpoint endpoint, CommitLogSync commitLog, LaunchOptions launch)
            throws IOException {
        Files.createDirectories(directory);
        Path logFile = directory.resolve(LOG_FILE);
        Process process = new ProcessBuilder(buildCommand(directory.toAbsolutePath(), endpoint, commitLog, launch))
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(logFile.toFile()))
                .start();
        return new CassandraServer(process, endpoint, logFile);
    }

    /** Returns the reason why a server cannot be started with this Java version, or empty if it can. */
    public static Optional<String> findJavaIncompatibility() {
        int javaVersion = Runtime.version().feature();
        return System.getenv(JAVA_HOME_VARIABLE) != null || javaVersion <= MAX_JAVA_VERSION
                ? Optional.empty()
                : Optional.of("Cassandra does not run on Java " + javaVersion + "; set " + JAVA_HOME_VARIABLE
                        + " to a JDK " + MAX_JAVA_VERSION);
    }

    /** Returns the address for clients, as {@code host:port}. */
    public String address() {
        return endpoint.host() + ":" + endpoint.port();
    }

    /** Returns the server's process. */
    public ProcessHandle process() {
        return process.toHandle();
    }

    public Path logFile() {
        return logFile;
    }

    /** Kills the process, like {@code kill -9}, and waits for it to exit. */
    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }

    void awaitAcceptingConnections() throws InterruptedException {
        long startNanos = System.nanoTime();
        while (!isReachable()) {
            if (process.waitFor(100, TimeUnit.MILLISECONDS)) {
                throw new IllegalStateException("Cassandra exited during startup; its log: " + logFile);
            }
            if (System.nanoTime() - startNanos > START_TIMEOUT.toNanos()) {
                throw new IllegalStateException(
                        "Cassandra was not up after " + START_TIMEOUT.toSeconds() + " s; its log: " + logFile);
            }
        }
    }

    private boolean isReachable() {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(endpoint.host(), endpoint.port()), CONNECT_TIMEOUT_MILLIS);
            return true;
        } catch (IOException notYet) {
            return false;
        }
    }

    private static List<String> buildCommand(
            Path directory, Endpoint endpoint, CommitLogSync commitLog, LaunchOptions launch) throws IOException {
        List<String> seeds = endpoint.seeds().stream()
                .map(host -> host + ":" + endpoint.storagePort())
                .toList();
        Path settings = directory.resolve("cassandra.yaml");
        Files.writeString(
                settings,
                readResource("cassandra.yaml")
                                .replace("${folder}", directory.toString())
                                .replace("${host}", endpoint.host())
                                .replace("${seeds}", String.join(",", seeds))
                                .replace("${commit-log}", commitLog.toYaml())
                                .replace("${port}", Integer.toString(endpoint.port()))
                                .replace("${storage-port}", Integer.toString(endpoint.storagePort()))
                        + launch.settings());
        Path flags = directory.resolve("java.flags");
        Files.writeString(flags, readResource("java.flags"));
        List<String> command = new ArrayList<>();
        command.add(javaExecutable().toString());
        command.add("@" + flags);
        command.addAll(launch.flags());
        command.add("-Dcassandra.config=" + settings.toUri());
        command.add("-Dcassandra.storagedir=" + directory);
        command.add("-Dlogback.configurationFile=dev/muster/cassandra/logback.xml");
        command.add("-cp");
        command.add(classPath());
        command.add("dev.muster.cassandra.CassandraMain");
        command.add(Long.toString(launch.owner().pid()));
        return command;
    }

    private static Path javaExecutable() {
        findJavaIncompatibility().ifPresent(reason -> {
            throw new IllegalStateException(reason);
        });
        String configuredHome = System.getenv(JAVA_HOME_VARIABLE);
        return Path.of(configuredHome == null ? System.getProperty("java.home") : configuredHome, "bin", "java");
    }

    private static String classPath() {
        Path jars = jarDirectory();
        if (!Files.isDirectory(jars)) {
            throw new IllegalStateException(
                    "Cassandra's jars are not in " + jars
                            + "; Maven has to build test-support/cassandra-server in the same run: add -am to -pl, and -Pserver to -DskipTests");
        }
        return classesLocation() + File.pathSeparator + jars.resolve("*");
    }

    /**
     * Returns the directory of the server's jars: {@code lib} next to this module's classes, unless the system property
     * {@code muster.cassandra.jars} is set.
     */
    static Path jarDirectory() {
        return Path.of(System.getProperty(
                "muster.cassandra.jars", classesLocation().resolveSibling("lib").toString()));
    }

    private static Path classesLocation() {
        try {
            return Path.of(CassandraServer.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
        } catch (URISyntaxException impossible) {
            throw new AssertionError("The code source of CassandraServer is not a valid file URI", impossible);
        }
    }

    private static String readResource(String name) throws IOException {
        try (InputStream resource = CassandraServer.class.getResourceAsStream(name)) {
            if (resource == null) {
                throw new AssertionError(name + " is missing");
            }
            return new String(resource.readAllBytes(), UTF_8);
        }
    }

    /**
     * Returns the port after checking that it is free, because another listener would be mistaken for the server. For
     * 0, returns any free port.
     */
    private static int requireFreePort(int port) throws IOException {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        } catch (BindException inUse) {
            throw new IllegalStateException("port " + port + " is in use; --port chooses another", inUse);
        }
    }
}
