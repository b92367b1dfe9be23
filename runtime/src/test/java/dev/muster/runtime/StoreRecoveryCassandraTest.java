package dev.muster.runtime;

import static org.awaitility.Awaitility.await;

import com.typesafe.config.ConfigFactory;
import dev.muster.cassandra.CassandraServer;
import dev.muster.cassandra.SharedCassandraServer;
import dev.muster.persistence.cassandra.CassandraStore;
import dev.muster.postgresql.PostgresqlServer;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.postgresql.ds.PGSimpleDataSource;

@Tag("slow")
@Tag("real-time")
class StoreRecoveryCassandraTest extends StoreRecoveryContract {
    @Override
    String startStore() throws IOException, InterruptedException {
        CassandraServer.findJavaIncompatibility().ifPresent(Assumptions::abort);
        return SharedCassandraServer.findOrStart().address();
    }

    @Override
    Node.Builder withStore(Node.Builder node, String address) {
        Map<String, Object> keyspace = Map.of(
                "muster.persistence.cassandra.schema",
                "created",
                "muster.persistence.cassandra.keyspace",
                "outage_" + UUID.randomUUID().toString().substring(0, 8));
        Map<String, Object> driver = Map.of(
                "datastax-java-driver.basic.contact-points",
                List.of(address),
                "datastax-java-driver.basic.load-balancing-policy.local-datacenter",
                CassandraServer.DATACENTER);
        // A busy server may take longer than the timeout to create a table.
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .untilAsserted(() -> CassandraStore.check(ConfigFactory.parseMap(keyspace)
                        .withFallback(ConfigFactory.parseMap(driver))
                        .withFallback(ConfigFactory.load())));
        PGSimpleDataSource rows = new PGSimpleDataSource();
        rows.setUrl(PostgresqlServer.shared().createDatabase());
        return node.cassandra(CassandraServer.DATACENTER, address)
                .settings(keyspace)
                .viewDatabase(rows);
    }
}
