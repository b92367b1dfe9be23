package dev.muster.kafkaserver;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A single Kafka broker, which is its own KRaft controller, in a child process on loopback. The process exits when this
 * JVM does, even if this JVM is killed. Thread safe.
 *
 * <p>Maven copies Kafka's jars into a directory next to this module's classes. They are on no other class path.
 */
public final class KafkaServer implements AutoCloseable {
    private static final String HOST = "127.0.0.1";
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final List<String> FRUGAL_FLAGS = List.of("-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

    private static @Nullable KafkaServer shared;

    private final Path directory;
    private final boolean isTemporary;
    private final List<String> flags;
    private final int port;
    private Process process;

    private KafkaServer(Path directory, boolean isTemporary, int port, Map<String, String> settings, List<String> flags)
            throws IOException {
        this.directory = Files.createDirectories(directory).toAbsolutePath();
        this.isTemporary = isTemporary;
        this.flags = List.copyOf(flags);
        this.port = port == 0 ? freePortOtherThan(0) : port;
        writeSettings(settings);
        this.process = launch();
    }

    /** Returns one broker for the whole JVM, and starts it on the first call. Callers must not close it. */
    public static synchronized KafkaServer shared() {
        if (shared == null) {
            shared = start();
        }
        return shared;
    }

    /** Starts a broker on a free port, with a temporary directory that is deleted when it is closed. */
    public static KafkaServer start() {
        return start(Map.of());
    }

    /** Like {@link #start()}, with broker settings that replace or add to the defaults. */
    public static KafkaServer start(Map<String, String> settings) {
        try {
            return new KafkaServer(Files.createTempDirectory("muster-kafka"), true, 0, settings, FRUGAL_FLAGS);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /**
     * Starts a broker and waits until it serves clients.
     *
     * @param directory where data and the log are stored; data from an earlier broker in this directory is reused
     * @param port the port for clients; 0 chooses a free one
     * @throws IllegalStateException if it does not start; the message contains its log
     */
    public static KafkaServer start(Path directory, int port) {
        return start(directory, port, Map.of(), FRUGAL_FLAGS);
    }

    /** Like {@link #start(Path, int)}, with broker settings, and JVM flags in place of those that save memory and CPU. */
    public static KafkaServer start(Path directory, int port, Map<String, String> settings, List<String> flags) {
        try {
            return new KafkaServer(directory, false, port, settings, flags);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Returns the value for {@code bootstrap.servers}, which a restart does not change. */
    public String address() {
        return HOST + ":" + port;
    }

    public synchronized ProcessHandle process() {
        return process.toHandle();
    }

    public Path logFile() {
        return directory.resolve("kafka.log");
    }

    /** Shuts the broker down in an orderly way, and waits for it to exit. */
    public synchronized void stop() {
        // Process.destroy would also close the broker's standard input, which halts it.
        process.toHandle().destroy();
        process.onExit().orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
    }

    /** Kills the broker, like {@code kill -9}, and waits for it to exit. */
    public synchronized void kill() {
        process.toHandle().destroyForcibly();
        process.onExit().join();
    }

    /** Stops the broker if it is running, and starts it again with the same address and data. */
    public synchronized void restart() {
        stop();
        try {
            process = launch();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Kills the broker, and deletes its directory if that is temporary. */
    @Override
    public synchronized void close() {
        kill();
        try {
            if (isTemporary && Files.exists(directory)) {
                KafkaMain.delete(directory);
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private void writeSettings(Map<String, String> overrides) throws IOException {
        String controller = HOST + ":" + freePortOtherThan(port);
        Properties settings = new Properties();
        settings.put("process.roles", "broker,controller");
        settings.put("node.id", "1");
        settings.put("listeners", "CLIENT://" + address() + ",CONTROLLER://" + controller);
        settings.put("listener.security.protocol.map", "CLIENT:PLAINTEXT,CONTROLLER:PLAINTEXT");
        settings.put("inter.broker.listener.name", "CLIENT");
        settings.put("controller.listener.names", "CONTROLLER");
        settings.put("controller.quorum.voters", "1@" + controller);
        settings.put("log.dirs", directory.resolve("data").toString());
        settings.put("offsets.topic.replication.factor", "1");
        settings.put("offsets.topic.num.partitions", "1");
        settings.put("transaction.state.log.replication.factor", "1");
        settings.put("transaction.state.log.min.isr", "1");
        settings.put("transaction.state.log.num.partitions", "1");
        settings.put("group.initial.rebalance.delay.ms", "0");
        // The default buffer of the compactor would take a quarter of the heap.
        settings.put("log.cleaner.dedupe.buffer.size", "8388608");
        settings.putAll(overrides);
        try (Writer file = Files.newBufferedWriter(directory.resolve(KafkaMain.SETTINGS_FILE))) {
            settings.store(file, null);
        }
    }

    private Process launch() throws IOException {
        Path ready = directory.resolve(KafkaMain.READY_FILE);
        Files.deleteIfExists(ready);
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(flags);
        command.add("-Dlogback.configurationFile=dev/muster/kafkaserver/logback.xml");
        command.addAll(List.of("-cp", classPath(), KafkaMain.class.getName()));
        command.addAll(List.of(directory.toString(), Boolean.toString(isTemporary)));
        Process started = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(logFile().toFile()))
                .start();
        long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
        try {
            while (!Files.exists(ready)) {
                if (started.waitFor(50, TimeUnit.MILLISECONDS) || System.nanoTime() - deadlineNanos > 0) {
                    started.destroyForcibly();
                    throw new IllegalStateException(
                            "Kafka failed to start. It logged:\n" + Files.readString(logFile()));
                }
            }
        } catch (InterruptedException interrupted) {
            started.destroyForcibly();
            Thread.currentThread().interrupt();
            throw new IllegalStateException("Interrupted while Kafka was starting", interrupted);
        }
        return started;
    }

    /** The jars are in {@code lib} next to this module's classes, unless {@code muster.kafka.jars} names a directory. */
    private static String classPath() {
        Path classes;
        try {
            classes = Path.of(KafkaServer.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
        } catch (URISyntaxException impossible) {
            throw new AssertionError("The code source of KafkaServer is not a valid file URI", impossible);
        }
        Path jars = Path.of(System.getProperty(
                "muster.kafka.jars", classes.resolveSibling("lib").toString()));
        if (!Files.isDirectory(jars)) {
            throw new IllegalStateException("Kafka's jars are not in " + jars + "; Maven has to build"
                    + " test-support/kafka-server in the same run: add -am to -pl, and -Pserver to -DskipTests");
        }
        return classes + File.pathSeparator + jars + File.separator + "*";
    }

    /** Avoids the ephemeral range, where a client's connection could take the port while the broker is down. */
    private static int freePortOtherThan(int taken) throws IOException {
        for (int attempt = 1; ; attempt++) {
            int candidate = ThreadLocalRandom.current().nextInt(12_000, 16_000);
            try (ServerSocket socket = new ServerSocket(candidate, 1, InetAddress.getLoopbackAddress())) {
                if (candidate != taken) {
                    return socket.getLocalPort();
                }
            } catch (IOException inUse) {
                if (attempt >= 100) {
                    throw inUse;
                }
            }
        }
    }
}
