package dev.muster.benchmarks.lifecycle;

import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.process.ProcessTreeCpuTime;
import dev.muster.benchmarks.store.BenchPostgresqlServer;
import dev.muster.benchmarks.store.BenchStore;
import dev.muster.cassandra.CassandraServer;
import dev.muster.postgresql.PostgresqlServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.DoubleSupplier;
import java.util.function.Function;

/**
 * A kind of store with its server, if it has one.
 *
 * @param description the store's settings that affect writes
 * @param inFlight how many entities have a request in flight at once
 * @param createEmpty returns the {@link BenchStore} values of a new file, database or keyspace, given a unique name
 * @param serverCpuSeconds the CPU time that the server has used so far
 */
record LifecycleStore(
        String name,
        String description,
        int inFlight,
        Function<String, NamedValues> createEmpty,
        Optional<DoubleSupplier> serverCpuSeconds,
        Runnable stopServer)
        implements AutoCloseable {
    static final List<String> NAMES = List.of("sqlite", "postgresql", "cassandra");

    private static final int IN_FLIGHT = 500;
    /** With more, conditional writes time out on a server that shares a few processors with the node. */
    private static final int CASSANDRA_IN_FLIGHT = 64;

    static Optional<String> unavailableReason(String store) {
        return switch (store) {
            case "postgresql" -> PostgresqlServer.unavailableReason();
            case "cassandra" -> CassandraServer.findJavaIncompatibility();
            default -> Optional.empty();
        };
    }

    static LifecycleStore start(String name, Path directory) throws IOException, InterruptedException {
        return switch (name) {
            case "sqlite" ->
                new LifecycleStore(
                        name,
                        "SQLite: synchronous = FULL",
                        IN_FLIGHT,
                        unique -> BenchStore.sqlite(directory.resolve(unique)),
                        Optional.empty(),
                        () -> {});
            case "postgresql" -> {
                BenchPostgresqlServer server = BenchPostgresqlServer.start();
                yield new LifecycleStore(
                        name,
                        server.describe(),
                        IN_FLIGHT,
                        unique -> BenchStore.postgresql(server.createDatabase()),
                        Optional.of(server::cpuSeconds),
                        server::close);
            }
            case "cassandra" -> {
                CassandraServer server = CassandraServer.start(directory.resolve(name), 0);
                yield new LifecycleStore(
                        name,
                        "Cassandra: one development server on the same machine, with a periodic commit log",
                        CASSANDRA_IN_FLIGHT,
                        unique -> BenchStore.cassandra(server.address(), unique),
                        Optional.of(() -> ProcessTreeCpuTime.seconds(server.process())),
                        server::close);
            }
            default -> throw new IllegalArgumentException("store must be one of " + NAMES + ", was " + name);
        };
    }

    @Override
    public void close() {
        stopServer.run();
    }
}
