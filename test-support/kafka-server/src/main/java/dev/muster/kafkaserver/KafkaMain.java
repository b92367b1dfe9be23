package dev.muster.kafkaserver;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Properties;
import java.util.stream.Stream;

/** The main class of a {@link KafkaServer} process. Kafka is loaded by reflection, because only this process has it. */
final class KafkaMain {
    static final String SETTINGS_FILE = "server.properties";
    static final String READY_FILE = "ready";

    private KafkaMain() {}

    /**
     * Formats the data directory if it is new, starts the broker, and creates {@link #READY_FILE}.
     *
     * @param arguments the broker's directory, and whether to delete it when the parent exits
     */
    public static void main(String[] arguments) {
        Path directory = Path.of(arguments[0]);
        Thread watcher =
                new Thread(() -> exitWithParent(directory, Boolean.parseBoolean(arguments[1])), "parent-watch");
        watcher.setDaemon(true);
        watcher.start();
        try {
            format(directory);
            startBroker(directory);
            Files.writeString(directory.resolve(READY_FILE), "");
        } catch (ReflectiveOperationException | IOException | RuntimeException | LinkageError failure) {
            failure.printStackTrace();
            // The broker's threads would keep the process alive.
            Runtime.getRuntime().halt(1);
        }
    }

    private static void format(Path directory) throws ReflectiveOperationException {
        if (!Files.exists(directory.resolve("data/meta.properties"))) {
            Object clusterId = Class.forName("org.apache.kafka.common.Uuid")
                    .getMethod("randomUuid")
                    .invoke(null);
            String[] command = {"format", "--cluster-id=" + clusterId, "--config=" + directory.resolve(SETTINGS_FILE)};
            Class.forName("kafka.tools.StorageTool")
                    .getMethod("execute", String[].class, PrintStream.class)
                    .invoke(null, command, System.out);
        }
    }

    private static void startBroker(Path directory) throws ReflectiveOperationException, IOException {
        Properties settings = new Properties();
        try (Reader file = Files.newBufferedReader(directory.resolve(SETTINGS_FILE))) {
            settings.load(file);
        }
        Class<?> config = Class.forName("kafka.server.KafkaConfig");
        Class<?> time = Class.forName("org.apache.kafka.common.utils.Time");
        Class<?> server = Class.forName("kafka.server.KafkaRaftServer");
        Object broker = server.getConstructor(config, time)
                .newInstance(
                        config.getMethod("fromProps", Properties.class).invoke(null, settings),
                        time.getField("SYSTEM").get(null));
        server.getMethod("startup").invoke(broker);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            try {
                server.getMethod("shutdown").invoke(broker);
            } catch (ReflectiveOperationException failure) {
                throw new IllegalStateException("Failed to shut the broker down", failure);
            }
        }));
    }

    /** Standard input is a pipe from the parent, which the operating system closes even if the parent is killed. */
    private static void exitWithParent(Path directory, boolean isTemporary) {
        try {
            System.in.transferTo(OutputStream.nullOutputStream());
            if (isTemporary) {
                delete(directory);
            }
        } catch (IOException | RuntimeException failure) {
            System.err.println("Failed to clean up after the parent exited: " + failure);
        } finally {
            Runtime.getRuntime().halt(0);
        }
    }

    static void delete(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(file);
            }
        }
    }
}
