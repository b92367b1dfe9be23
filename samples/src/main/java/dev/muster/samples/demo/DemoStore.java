package dev.muster.samples.demo;

import dev.muster.harness.Jvm;
import dev.muster.harness.Output;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Where the nodes of a demo keep what entities store. Closing it ends what was started for it. */
interface DemoStore extends AutoCloseable {
    /** A file that all nodes share. */
    DemoStore FILE = List::of;

    /** What the JVM of each node is told. */
    List<String> flags();

    @Override
    default void close() {}

    /** Kinds of stores. */
    enum Choice {
        SQLITE,
        CASSANDRA
    }

    /**
     * Opens a store, which takes some seconds for Cassandra.
     *
     * @param folder where it may keep data
     * @throws IllegalStateException if it does not start; the message says why
     */
    static DemoStore open(Choice choice, Path folder) throws IOException {
        return switch (choice) {
            case SQLITE -> FILE;
            case CASSANDRA -> CassandraProcess.start(folder.resolve("cassandra"));
        };
    }

    /** A Cassandra of the demo's own, on a free port. */
    record CassandraProcess(Jvm jvm, String address, String datacenter) implements DemoStore {
        private static CassandraProcess start(Path data) throws IOException {
            String classPath = System.getProperty("muster.demo.cassandra", "");
            if (classPath.isEmpty()) {
                throw new IllegalStateException("only ./muster demo --store cassandra knows where Cassandra is");
            }
            ProcessBuilder command = Jvm.command(
                    List.of("-Xmx32m", "-XX:+UseSerialGC"),
                    classPath,
                    "dev.muster.cassandra.Cassandra",
                    List.of("--with-parent", "--port", "0", "--data", data.toString()));
            CompletableFuture<String> first = new CompletableFuture<>();
            Jvm jvm = Jvm.start("Cassandra", command, Output.lines(first::complete, () -> first.complete("")));
            String[] words = first.join().split(" ", -1);
            if (words.length != 3) {
                jvm.signalKill();
                throw new IllegalStateException("Cassandra did not start; its log: " + data.resolve("cassandra.log"));
            }
            return new CassandraProcess(jvm, words[1], words[2]);
        }

        @Override
        public List<String> flags() {
            return List.of(
                    "-Dmuster.store=cassandra",
                    "-Dmuster.persistence.cassandra.schema=created",
                    "-Ddatastax-java-driver.basic.contact-points.0=" + address,
                    "-Ddatastax-java-driver.basic.load-balancing-policy.local-datacenter=" + datacenter);
        }

        /** Its process ends when nobody speaks to it any more. */
        @Override
        public void close() {
            jvm.askToEnd();
        }
    }
}
