package dev.muster.runtime.view;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.ConfigFactory;
import dev.muster.cassandra.CassandraServer;
import dev.muster.cassandra.SharedCassandraServer;
import dev.muster.persistence.cassandra.CassandraStore;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.View;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

/** The entities are on Cassandra, and the rows of their views are in PostgreSQL. */
@Tag("real-time")
@Tag("slow")
class CassandraViewsTest extends NodeViewsContract {
    private final PGSimpleDataSource rows = new PGSimpleDataSource();
    private final Map<String, Object> keyspace = Map.of(
            "muster.persistence.cassandra.schema",
            "created",
            "muster.persistence.cassandra.keyspace",
            "views_" + UUID.randomUUID().toString().substring(0, 8));
    private String address;

    @BeforeEach
    void createKeyspaceAndDatabase() throws IOException, InterruptedException {
        CassandraServer.findJavaIncompatibility().ifPresent(Assumptions::abort);
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        rows.setUrl(PostgresqlServer.shared().createDatabase());
        address = SharedCassandraServer.findOrStart().address();
        Map<String, Object> driver = Map.of(
                "datastax-java-driver.basic.contact-points",
                List.of(address),
                "datastax-java-driver.basic.load-balancing-policy.local-datacenter",
                CassandraServer.DATACENTER);
        // A busy server may take longer than the timeout to create a table.
        await().atMost(PATIENCE.multipliedBy(2))
                .ignoreExceptions()
                .untilAsserted(() -> CassandraStore.check(ConfigFactory.parseMap(keyspace)
                        .withFallback(ConfigFactory.parseMap(driver))
                        .withFallback(ConfigFactory.load())));
    }

    @Override
    Node.Builder withStore(Node.Builder builder) {
        return onCassandra(builder).viewDatabase(rows);
    }

    @Test
    void a_node_with_a_view_and_no_view_database_does_not_start() {
        Node.Builder builder = onCassandra(Node.named("views").port(0))
                .entity(Lot.class, Lot::new)
                .view(Lot.OPEN);

        assertThatThrownBy(builder::start)
                .isInstanceOf(StartFailure.class)
                .hasMessageContainingAll("views need a PostgreSQL database", "Node.Builder.viewDatabase");
    }

    @Test
    void a_member_that_loses_the_view_database_leaves_its_views_to_another() {
        PGSimpleDataSource losable = new PGSimpleDataSource();
        losable.setUrl(rows.getUrl());
        losable.setUser(rows.getUser());
        losable.setPassword(rows.getPassword());
        List<View<Lot.State>> views = IntStream.range(0, 8)
                .mapToObj(n -> View.ofEvents("lots-" + n, Lot.class, Lot.State.class, (id, lot) -> Optional.of(lot)))
                .toList();
        Node.Builder first = builder();
        Node.Builder second = builder().viewDatabase(losable);
        views.forEach(first::view);
        views.forEach(second::view);
        try (Node healthy = first.start();
                Node cutOff = second.seeds(healthy.self().node().address()).start()) {
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(cutOff.readiness().faults()).isEmpty());

            losable.setDatabaseName("missing");
            healthy.entity(Lot.class, "a").await(new Lot.Offer("ann", 1));

            views.forEach(view ->
                    await().atMost(PATIENCE).until(() -> get(healthy.view(view).count()) == 1));
        }
    }

    private Node.Builder onCassandra(Node.Builder builder) {
        return builder.cassandra(CassandraServer.DATACENTER, address).settings(keyspace);
    }
}
