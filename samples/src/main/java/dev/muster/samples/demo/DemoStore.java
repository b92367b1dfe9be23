package dev.muster.samples.demo;

import dev.muster.harness.ChildJvm;
import dev.muster.harness.JvmOutputReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Where the nodes of a demo keep what entities store. Closing it ends what was started for it. */
interface DemoStore extends AutoCloseable {
    /** A file that all nodes share. */
    DemoStore FILE = List::of;

    /** What the JVM of each node is told. */
    List<String> jvmFlags();

    @Override
    default void close() {}

    /** Kinds of stores. */
    enum Type {
        SQLITE,
        CASSANDRA
    }

    /**
     * Opens a store, which takes some seconds for Cassandra.
     *
     * @param directory where it may keep data
     * @throws IllegalStateException if it does not start; the message says why
     */
    static DemoStore open(Type type, Path directory) throws IOException {
        return switch (type) {
            case SQLITE -> FILE;
            case CASSANDRA -> CassandraProcess.start(directory.resolve("cassandra"));
        };
    }

    /** A Cassandra of the demo's own, on a free port. */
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

        /** Its process ends when nobody speaks to it any more. */
        @Override
        public void close() {
            jvm.requestStop();
        }
    }
}
