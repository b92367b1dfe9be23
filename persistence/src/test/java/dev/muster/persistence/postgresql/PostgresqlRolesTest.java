package dev.muster.persistence.postgresql;

import static dev.muster.persistence.postgresql.StoreClient.eventually;
import static dev.muster.persistence.postgresql.StoreClient.failureOf;
import static dev.muster.persistence.postgresql.StoreClient.sql;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.muster.persistence.postgresql.connection.PostgresqlSchema;
import dev.muster.persistence.store.EntityJournal;
import java.io.IOException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Runs nodes whose roles or passwords differ, as they do while credentials rotate. */
@Tag("slow")
@Tag("real-time")
class PostgresqlRolesTest {
    private static final AtomicInteger ROLE_COUNT = new AtomicInteger();

    private final Logger logger =
            (Logger) LoggerFactory.getLogger("dev.muster.persistence.postgresql.connection.Housekeeping");
    private final ListAppender<ILoggingEvent> warnings = new ListAppender<>();
    private String url;

    @BeforeEach
    void createStore() {
        url = TestPostgresql.server().createDatabase();
        sql(url, PostgresqlSchema.completeScript("muster"));
        warnings.list = new CopyOnWriteArrayList<>();
        warnings.start();
        logger.setLevel(Level.WARN);
        logger.addAppender(warnings);
    }

    @AfterEach
    void stopCapturing() {
        logger.detachAppender(warnings);
        logger.setLevel(null);
    }

    @Test
    void a_node_with_both_grants_ends_the_transaction_of_a_silent_node_of_another_role() throws IOException {
        String role = createRole();
        sql(url, "GRANT pg_read_all_stats, pg_signal_backend TO " + role);

        besideSilentNode(role, successor -> {
            eventually().ignoreExceptions().untilAsserted(() -> successor.own("A|1"));

            assertThat(successor.replay("A|1")).isEmpty();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"pg_read_all_settings", "pg_read_all_stats", "pg_signal_backend"})
    void a_node_that_lacks_a_grant_reports_the_lock_holder_and_names_both(String granted) throws IOException {
        String role = createRole();
        sql(url, "GRANT " + granted + " TO " + role);

        besideSilentNode(
                role,
                successor -> eventually()
                        .untilAsserted(() -> assertThat(warnings.list)
                                .map(ILoggingEvent::getFormattedMessage)
                                .anyMatch(line ->
                                        line.contains("GRANT pg_read_all_stats, pg_signal_backend TO " + role))));
    }

    @Test
    void a_node_with_an_outdated_password_does_not_log_in_for_each_request_and_recovers() {
        String role = createRole();
        try (StoreClient node = new StoreClient(urlOf(role))) {
            node.own("A|1");
            sql(url, "ALTER ROLE " + role + " PASSWORD 'rotated'");
            sql(url, "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE usename = '" + role + "'");
            eventually().until(() -> node.fault().isPresent());

            for (int i = 0; i < 100; i++) {
                assertThat(failureOf(node.store.journalOf("A|1").acquireFence(0)))
                        .hasStackTraceContaining("password authentication failed");
            }

            assertThat(TestPostgresql.server().log().lines())
                    .filteredOn(line -> line.contains("password authentication failed for user \"" + role + "\""))
                    .hasSizeBetween(1, 10);
            sql(url, "ALTER ROLE " + role + " PASSWORD 'secret'");
            eventually().until(() -> node.fault().isEmpty());
        }
    }

    private void besideSilentNode(String role, Consumer<StoreClient> test) throws IOException {
        String silentRole = createRole();
        try (StoreClient successor = new StoreClient(urlOf(role), "timeout = 2s");
                FaultyProxy proxy = new FaultyProxy(TestPostgresql.server().port());
                StoreClient silent = new StoreClient(proxy.route(urlOf(silentRole)), "timeout = 1s")) {
            successor.own("A|1");
            EntityJournal journal = silent.own("A|1");
            // Without this function, the silent node cannot clean up after itself, as if it were frozen.
            sql(url, "REVOKE ALL ON FUNCTION pg_terminate_backend FROM PUBLIC");
            sql(url, "GRANT EXECUTE ON FUNCTION pg_terminate_backend TO " + role);
            var unused =
                    proxy.inject(FaultyProxy.Fault.LOST_COMMIT, "append_event", () -> silent.append(journal, 1, "a"));
            eventually().until(() -> sql(url, """
                    SELECT count(*) FROM pg_stat_activity
                    WHERE datname = current_database() AND backend_xid IS NOT NULL AND wait_event = 'ClientRead'""") > 0);

            test.accept(successor);
        }
    }

    private String createRole() {
        String role = "rotated_" + ROLE_COUNT.incrementAndGet();
        sql(url, """
                CREATE ROLE NAME LOGIN PASSWORD 'secret';
                GRANT USAGE ON SCHEMA muster TO NAME;
                GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA muster TO NAME""".replace("NAME", role));
        return role;
    }

    private String urlOf(String role) {
        return url.replaceFirst("\\?.*", "?user=" + role + "&password=secret");
    }
}
