package dev.muster.samples.demo;

import dev.muster.harness.ChildJvm;
import dev.muster.harness.JvmOutputReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The store in which the demo's nodes persist their entities. Closing it stops any server that was started for it. */
interface DemoStore extends AutoCloseable {
    /** The default store: a SQLite file that all nodes share. */
    DemoStore FILE = List::of;

    /** Returns the JVM flags that make a node use this store. */
    List<String> jvmFlags();

    @Override
    default void close() {}

    /** The values of the {@code --store} option. */
    enum Type {
        SQLITE,
        CASSANDRA
    }

    /**
     * Opens a store. Starting Cassandra takes several seconds.
     *
     * @param directory the directory in which the store may keep its data
     * @throws IllegalStateException if the store does not start
     */
    static DemoStore open(Type type, Path directory) throws IOException {
        return switch (type) {
            case SQLITE -> FILE;
            case CASSANDRA -> CassandraProcess.start(directory.resolve("cassandra"));
        };
    }

    /** A private Cassandra server that runs in a child JVM on a free port. */
    record CassandraProcess(ChildJvm jvm, String address, String datacenter) implements DemoStore {
        private static CassandraProcess start(Path dataDirectory) throws IOException {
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
