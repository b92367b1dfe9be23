package dev.muster.runtime.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.Row;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.cassandra.CassandraServer;
import dev.muster.cassandra.SharedCassandraServer;
import dev.muster.persistence.cassandra.CassandraStore;
import dev.muster.runtime.Node;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

@Tag("slow")
@Tag("real-time")
class InterruptedErasureCassandraTest extends InterruptedErasureContract {
    private final String keyspace = "erasure_" + UUID.randomUUID().toString().substring(0, 8);
    private CassandraStatementLimiter limiter;
    private CqlSession session;

    @BeforeEach
    void createKeyspaceOfSmallPartitions() throws IOException, InterruptedException {
        CassandraServer.findJavaIncompatibility().ifPresent(Assumptions::abort);
        String[] address = SharedCassandraServer.findOrStart().address().split(":", -1);
        InetSocketAddress server = new InetSocketAddress(address[0], Integer.parseInt(address[1]));
        limiter = new CassandraStatementLimiter(server);
        Config store = ConfigFactory.parseMap(Map.of(
                "muster.persistence.cassandra.keyspace",
                keyspace,
                "muster.persistence.cassandra.schema",
                "created",
                "datastax-java-driver.basic.contact-points",
                List.of(limiter.address()),
                "datastax-java-driver.basic.load-balancing-policy.local-datacenter",
                CassandraServer.DATACENTER));
        // A busy server may take longer than the timeout to create a table.
        Secrets.patiently()
                .ignoreExceptions()
                .untilAsserted(() -> CassandraStore.check(store.withFallback(ConfigFactory.load())));
        session = CqlSession.builder()
                .addContactPoint(server)
                .withLocalDatacenter(CassandraServer.DATACENTER)
                .build();
        query("UPDATE " + keyspace + ".store SET partition_events = 4 WHERE name = 'muster'");
    }

    @AfterEach
    void disconnect() throws IOException {
        if (session != null) {
            session.close();
        }
        if (limiter != null) {
            limiter.close();
        }
    }

    @Override
    Node.Builder stored(Node.Builder node) {
        return node.cassandra(CassandraServer.DATACENTER, limiter.address())
                .settings(Map.of("muster.persistence.cassandra.keyspace", keyspace));
    }

    @Override
    int eventsPerLargeWrite() {
        return 2;
    }

    /** The id without its type also matches the statements for the second snapshot slot. */
    @Override
    void limitStatements(String persistenceId, int allowed) {
        limiter.limit(persistenceId.substring(persistenceId.indexOf('|')), allowed);
    }

    @Override
    void removeStatementLimits() {
        limiter.removeLimits();
    }

    @Override
    String readAllTables() {
        StringBuilder values = new StringBuilder();
        for (Row table :
                query("SELECT table_name FROM system_schema.tables WHERE keyspace_name = '" + keyspace + "'")) {
            for (Row row : query("SELECT * FROM " + keyspace + "." + table.getString(0))) {
                for (int column = 0; column < row.size(); column++) {
                    ByteBuffer bytes = row.getBytesUnsafe(column);
                    values.append(bytes == null ? "" : ISO_8859_1.decode(bytes)).append('\n');
                }
            }
        }
        return values.toString();
    }

    private List<Row> query(String cql) {
        return session.execute(SimpleStatement.newInstance(cql).setTimeout(Duration.ofMinutes(1)))
                .all();
    }
}
