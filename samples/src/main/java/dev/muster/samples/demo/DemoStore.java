package dev.muster.samples.demo;

import dev.muster.harness.ChildJvm;
import dev.muster.harness.JvmOutputReader;
import dev.muster.postgresql.PostgresqlServer;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The store in which the demo's nodes persist their entities. Closing it stops any server that was started for it. */
interface DemoStore extends AutoCloseable {
    /** The default store: a SQLite file that all nodes share, even if the environment has the URL of a database. */
    DemoStore FILE = () -> List.of("-Dmuster.store=sqlite");

    /** Returns the JVM flags that make a node use this store. */
    List<String> jvmFlags();

    /** Returns the environment variables that a node needs. Unlike flags, other users cannot see them. */
    default Map<String, String> environment() {
        return Map.of();
    }

    @Override
    default void close() {}

    /** The values of the {@code --store} option. */
    enum Type {
        SQLITE,
        POSTGRESQL,
        CASSANDRA
    }

    /**
     * Opens a store. Starting a server takes several seconds.
     *
     * @param directory the directory in which the store may keep its data
     * @param out receives progress messages
     * @throws IllegalStateException if the store does not start
     */
    static DemoStore open(Type type, Path directory, PrintStream out) throws IOException {
        return switch (type) {
            case SQLITE -> FILE;
            case POSTGRESQL -> PostgresqlProcess.start(directory.resolve("postgresql"), out);
            case CASSANDRA -> CassandraProcess.start(directory.resolve("cassandra"), out);
        };
    }

    /** A private PostgreSQL server that runs from the installed programs on a free port. */
    record PostgresqlProcess(PostgresqlServer server) implements DemoStore {
        private static PostgresqlProcess start(Path dataDirectory, PrintStream out) throws IOException {
            PostgresqlServer.unavailableReason().ifPresent(reason -> {
                throw new IllegalStateException(reason);
            });
            out.println("  starting PostgreSQL");
            if (isAccessibleToServer(Files.createDirectories(dataDirectory))) {
                return new PostgresqlProcess(PostgresqlServer.start(dataDirectory));
            }
            out.println(
                    "  its data is temporary, because it runs as the user nobody, who cannot reach " + dataDirectory);
            return new PostgresqlProcess(PostgresqlServer.start());
        }

        /** PostgreSQL refuses to run as root, so under root it runs as a user who may not enter private directories. */
        private static boolean isAccessibleToServer(Path directory) throws IOException {
            if (!"root".equals(System.getProperty("user.name"))) {
                return true;
            }
            for (Path parent = directory.toRealPath().getParent(); parent != null; parent = parent.getParent()) {
                if (!Files.getPosixFilePermissions(parent).contains(PosixFilePermission.OTHERS_EXECUTE)) {
                    return false;
                }
            }
            return true;
        }

        @Override
        public List<String> jvmFlags() {
            return List.of("-Dmuster.store=postgresql");
        }

        @Override
        public Map<String, String> environment() {
            return Map.of("MUSTER_PERSISTENCE_POSTGRESQL_URL", server.url());
        }

        @Override
        public void close() {
            server.close();
        }
    }

    /** A private Cassandra server that runs in a child JVM on a free port. */
    record CassandraProcess(ChildJvm jvm, String address, String datacenter) implements DemoStore {
        private static CassandraProcess start(Path dataDirectory, PrintStream out) throws IOException {
            out.println("  starting Cassandra");
            String classPath = System.getProperty("muster.demo.cassandra", "");
            if (classPath.isEmpty()) {
                throw new IllegalStateException(
                        "Cassandra is not on the class path; start the demo with ./muster demo --store cassandra");
            }
            ProcessBuilder command = ChildJvm.processBuilder(
                    List.of("-Xmx32m", "-XX:+UseSerialGC"),
                    classPath,
                    "dev.muster.cassandra.Cassandra",
                    List.of("--with-parent", "--port", "0", "--data", dataDirectory.toString()));
            CompletableFuture<String> firstLine = new CompletableFuture<>();
            ChildJvm jvm = ChildJvm.start(
                    "Cassandra", command, JvmOutputReader.unlogged(firstLine::complete, () -> firstLine.complete("")));
            String[] words = firstLine.join().split(" ", -1);
            if (words.length != 3) {
                jvm.killWithoutWaiting();
                throw new IllegalStateException(
                        "Cassandra did not start; see " + dataDirectory.resolve("cassandra.log"));
            }
            return new CassandraProcess(jvm, words[1], words[2]);
        }

        @Override
        public List<String> jvmFlags() {
            return List.of(
                    "-Dmuster.store=cassandra",
                    "-Dmuster.persistence.cassandra.schema=created",
                    "-Ddatastax-java-driver.basic.contact-points.0=" + address,
                    "-Ddatastax-java-driver.basic.load-balancing-policy.local-datacenter=" + datacenter);
        }

        /** Closes the server's standard input, which makes it exit. */
        @Override
        public void close() {
            jvm.requestStop();
        }
    }
}
