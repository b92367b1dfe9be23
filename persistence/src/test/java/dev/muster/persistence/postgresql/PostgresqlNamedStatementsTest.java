package dev.muster.persistence.postgresql;

import static dev.muster.persistence.postgresql.StoreClient.get;
import static dev.muster.persistence.postgresql.StoreClient.sql;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.postgresql.connection.Session;
import dev.muster.postgresql.PgBouncer;
import dev.muster.postgresql.PostgresqlServer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks which connections use named statements for their writes. */
@Tag("slow")
class PostgresqlNamedStatementsTest {
    private static final String COUNT_NAMED =
            "(SELECT count(*) FROM pg_prepared_statements WHERE statement LIKE '%count_write%')";

    private final PostgresqlServer server = TestPostgresql.server();
    private final String url = server.createDatabase();

    @Test
    void a_direct_connection_prepares_a_write_once() {
        assertThat(evaluateInThreeWrites(url, COUNT_NAMED)).containsExactly("1", "1", "1");
    }

    @Test
    void the_url_can_switch_named_statements_off() {
        assertThat(evaluateInThreeWrites(url + "&prepareThreshold=0", COUNT_NAMED))
                .containsOnly("0");
    }

    @Test
    void a_connection_through_a_pooler_names_no_statement() {
        PgBouncer.unavailableReason().ifPresent(Assumptions::abort);
        try (PgBouncer bouncer = PgBouncer.start(server, "default_pool_size=1")) {
            String pooled = bouncer.url(PostgresqlServer.databaseOf(url));

            assertThat(evaluateInThreeWrites(pooled, COUNT_NAMED)).containsOnly("0");
        }
    }

    @Test
    void a_named_write_overrides_the_defaults_of_the_server_each_time() {
        String alter = "ALTER DATABASE " + PostgresqlServer.databaseOf(url);
        sql(url, alter + " SET default_transaction_isolation = serializable");
        sql(url, alter + " SET synchronous_commit = local");

        List<String> settings = evaluateInThreeWrites(
                url, "current_setting('transaction_isolation') || ', ' || current_setting('synchronous_commit')");

        assertThat(settings).hasSize(3).containsOnly("read committed, on");
    }

    private static List<String> evaluateInThreeWrites(String url, String expression) {
        try (StoreClient node = new StoreClient(url)) {
            return get(PostgresqlStore.of(node.system)
                    .database()
                    .writes()
                    .run(session -> writeThreeTimes(session, expression)));
        }
    }

    private static List<String> writeThreeTimes(Session session, String expression) throws SQLException {
        List<String> values = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            session.write(
                    "SELECT " + expression + ", muster.count_write(?, ?)",
                    List.of(),
                    row -> values.add(row.getString(1)));
        }
        return values;
    }
}
