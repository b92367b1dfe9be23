package dev.muster.runtime.startup;

import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

@Tag("real-time")
@Tag("extended")
class SchemaChangesOnPostgresqlTest extends SchemaChangesTest {
    private String url;

    @BeforeEach
    void createDatabase() {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        url = PostgresqlServer.shared().createDatabase();
    }

    @Override
    Node.Builder node() {
        return Node.named("bank").postgresql(url).shards(4);
    }
}
