package dev.muster.suites;

import com.datastax.oss.driver.api.core.CqlSession;
import dev.muster.cassandra.CassandraServer;
import dev.muster.runtime.Node;
import dev.muster.testkit.NodeSetup;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.opentest4j.TestAbortedException;

/** Combines {@link ActivationTracker} with a store in the Cassandra server that the test has started. */
final class OnCassandra implements NodeSetup {
    /** Lets the first node create the tables. */
    static final String MAKE_TABLES = "-Dmuster.persistence.cassandra.schema=created";

    private static final Path ADDRESS = Path.of("target", "cassandra-address");

    OnCassandra() {}

    @Override
    public void prepare(String name, Node.Builder node) {
        new ActivationTracker().prepare(name, node);
        choose(node);
    }

    /** Configures the node to use the test's Cassandra server. */
    static void choose(Node.Builder node) {
        node.cassandra(CassandraServer.DATACENTER, addresses());
    }

    /** Opens a session for inspecting the tables. */
    static CqlSession connect() {
        return CqlSession.builder()
                .addContactPoints(Stream.of(addresses())
                        .map(address -> address.split(":", -1))
                        .map(address -> new InetSocketAddress(address[0], Integer.parseInt(address[1])))
                        .toList())
                .withLocalDatacenter(CassandraServer.DATACENTER)
                .build();
    }

    private static String[] addresses() {
        try {
            return Files.readString(ADDRESS).split(",", -1);
        } catch (IOException noServer) {
            throw new UncheckedIOException(noServer);
        }
    }

    /** Aborts the tests with the reason if no Cassandra server can run on this machine. */
    static void requireServer() {
        CassandraServer.findJavaIncompatibility().ifPresent(reason -> {
            throw new TestAbortedException(reason);
        });
    }

    /** Sets the contact points, separated by commas, for the nodes of the tests that follow. */
    static void reachedAt(String address) throws IOException {
        Files.writeString(ADDRESS, address);
    }
}
