package dev.muster.artefacts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import java.util.Map;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

/** Runs the packaged migrations with Flyway, in the way that the manual shows. */
@Tag("real-time")
@Tag("slow")
class FlywayTest {
    private final PGSimpleDataSource database = new PGSimpleDataSource();

    @BeforeEach
    void createDatabase() {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        database.setUrl(PostgresqlServer.shared().createDatabase());
    }

    @Test
    void a_node_that_creates_no_schema_uses_the_migrated_one() {
        migrate(database);

        try (Node node = builder("off").start()) {
            node.cells().get("color", String.class).set("blue");

            assertThat(node.cells().get("color", String.class).get()).contains("blue");
        }
    }

    @Test
    void flyway_adopts_the_tables_that_a_node_has_created() {
        try (Node node = builder("on").start()) {
            node.cells().get("color", String.class).set("blue");
        }

        migrate(database);

        try (Node node = builder("off").start()) {
            assertThat(node.cells().get("color", String.class).get()).contains("blue");
        }
    }

    private Node.Builder builder(String createSchema) {
        return Node.named("demo")
                .postgresql(database)
                .settings(Map.of("muster.persistence.postgresql.create-schema", createSchema))
                .coordination();
    }

    private static void migrate(DataSource dataSource) {
        Flyway.configure()
                .dataSource(dataSource)
                .locations("classpath:dev/muster/persistence/postgresql")
                .schemas("muster")
                .baselineOnMigrate(true)
                .load()
                .migrate();
    }
}
