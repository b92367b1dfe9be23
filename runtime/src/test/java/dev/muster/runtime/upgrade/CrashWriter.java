package dev.muster.runtime.upgrade;

import static dev.muster.runtime.upgrade.StoreContent.PATIENCE;
import static org.awaitility.Awaitility.await;

import dev.muster.cassandra.CassandraServer;
import dev.muster.runtime.Node;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Leaves a store as a crash does. A node in a child process writes and is killed. Its successor challenges the cluster
 * record, and is killed too. The record then has a voter and both marks, which are members at {@code 0.0.0.0}.
 */
final class CrashWriter {
    static final String ANSWERING_MARK = "0.0.0.0:1";
    static final String CHALLENGE_MARK = "0.0.0.0:2";

    /** A reader takes the recorded address, so that it contacts no other process. It is below the ephemeral ports. */
    private static final int PORT = 24153;

    /** Includes the start of a JVM and a node. */
    private static final Duration RUN_LIMIT = PATIENCE.multipliedBy(5);

    private CrashWriter() {}

    /** The arguments are a file to create once the data is stored, the kind of store, and its location. */
    public static void main(String[] arguments) throws Exception {
        Node.Builder builder = atRecordedAddress(Node.named(StoreWriter.CLUSTER_NAME));
        switch (arguments[1]) {
            case "sqlite" -> builder.data(Path.of(arguments[2]));
            case "postgresql" -> builder.postgresql(arguments[2]);
            default -> builder.cassandra(CassandraServer.DATACENTER, arguments[2]);
        }
        List<StoreContent> contents = List.of(new EntityContent(), new WorkContent(false));
        contents.forEach(content -> content.register(builder));
        Node node = builder.start();
        for (StoreContent content : contents) {
            content.write(node);
        }
        Files.createFile(Path.of(arguments[0]));
        System.in.readAllBytes(); // Ends only if the parent has died.
        Runtime.getRuntime().halt(1);
    }

    static Node.Builder atRecordedAddress(Node.Builder builder) {
        return builder.host("127.0.0.1").port(PORT);
    }

    static void write(StoreDatabase database, String kind, String location) throws IOException, InterruptedException {
        Path written =
                Files.createTempDirectory(Path.of("runtime", "target"), "crash").resolve("written");
        runUntil(written, kind, location, () -> await().atMost(RUN_LIMIT).until(() -> Files.exists(written)));
        if (!kind.equals("sqlite")) { // The record of SQLite expires instead.
            runUntil(
                    written,
                    kind,
                    location,
                    () -> await().atMost(RUN_LIMIT)
                            .until(() -> database.formerMembers().contains(CHALLENGE_MARK)));
        }
    }

    private static void runUntil(Path written, String kind, String location, Runnable waiting)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.add("-D" + CassandraDatabase.KEYSPACE_SETTING + "=" + StoreWriter.CLUSTER_NAME);
        // A shared lock directory would prove the first node's exit, and the second would not need a challenge.
        command.add("-Dmuster.downing.lock-directory=" + Files.createTempDirectory(written.getParent(), "locks"));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), CrashWriter.class.getName()));
        command.addAll(List.of(written.toString(), kind, location));
        Process child = new ProcessBuilder(command)
                .redirectOutput(ProcessBuilder.Redirect.INHERIT)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try {
            waiting.run();
        } finally {
            child.destroyForcibly().waitFor();
        }
    }
}
