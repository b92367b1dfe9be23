package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.muster.postgresql.PostgresqlServer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

class PostgresqlNodeTest {
    private static PostgresqlServer server;

    @BeforeAll
    static void startServer() {
        PostgresqlServer.unavailableReason().ifPresent(reason -> assumeTrue(false, reason));
        server = PostgresqlServer.shared();
    }

    @Test
    void a_node_with_a_data_source_finds_what_a_node_with_the_url_stored() {
        String url = server.createDatabase();
        try (Node node = Node.named("shop")
                .coordination()
                .postgresql(url, server.user(), server.password())
                .start()) {
            node.cells().get("color", String.class).set("blue");
        }
        PGSimpleDataSource dataSource = new PGSimpleDataSource();
        dataSource.setUrl(url);
        dataSource.setUser(server.user());
        dataSource.setPassword(server.password());

        try (Node node =
                Node.named("shop").coordination().postgresql(dataSource).start()) {
            assertThat(node.cells().get("color", String.class).get()).contains("blue");
        }
    }
}
