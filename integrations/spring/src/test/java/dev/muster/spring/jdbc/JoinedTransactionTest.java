package dev.muster.spring.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.consumer.ConsumerKit;
import dev.muster.runtime.consumer.Sql;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

@Tag("real-time")
@Tag("extended")
class JoinedTransactionTest {
    private final DriverManagerDataSource database = new DriverManagerDataSource();
    private final JdbcTemplate jdbc = new JdbcTemplate(database);

    @BeforeEach
    void createDatabase() {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        database.setUrl(PostgresqlServer.shared().createDatabase());
        jdbc.execute("CREATE TABLE sales (n int)");
    }

    @AfterEach
    void requireCleanThread() {
        assertThat(TransactionSynchronizationManager.getResourceMap()).isEmpty();
        assertThat(TransactionSynchronizationManager.isSynchronizationActive()).isFalse();
    }

    @Test
    void the_writes_of_jdbc_clients_are_rolled_back_with_their_event() {
        assertThatIllegalStateException()
                .isThrownBy(() -> consumeThreeEvents(number -> {
                    insert(number);
                    JdbcClient.create(database)
                            .sql("INSERT INTO sales VALUES (?)")
                            .param(-number)
                            .update();
                    failAt(3, number);
                }))
                .withMessageContaining("#3");

        assertThat(sales()).containsExactly(-2, -1, 1, 2);
    }

    @Test
    void a_transactional_method_joins() {
        assertThatIllegalStateException()
                .isThrownBy(() -> consumeThreeEvents(number -> {
                    runIn(Propagation.REQUIRED, () -> insert(number));
                    failAt(3, number);
                }));

        assertThat(sales()).containsExactly(1, 2);
    }

    @Test
    void a_rollback_that_the_writer_ignores_fails_the_event() {
        assertThatIllegalStateException()
                .isThrownBy(
                        () -> consumeThreeEvents(number -> insertIgnoringFailureOfSecond(Propagation.REQUIRED, number)))
                .withMessageContainingAll("#2", "NESTED");

        assertThat(sales()).containsExactly(1);
    }

    @Test
    void a_nested_transaction_can_fail_alone() {
        consumeThreeEvents(number -> insertIgnoringFailureOfSecond(Propagation.NESTED, number));

        assertThat(sales()).containsExactly(1, 3);
    }

    @Test
    void a_separate_transaction_sees_the_earlier_events_and_runs_once() {
        List<List<Integer>> seen = new ArrayList<>();

        consumeThreeEvents(number -> {
            if (number == 2) {
                Throwable unused = catchThrowable(() -> runIn(Propagation.REQUIRES_NEW, () -> seen.add(sales())));
            }
            insert(number);
        });

        assertThat(seen).containsExactly(List.of(1));
        assertThat(sales()).containsExactly(1, 2, 3);
    }

    @Test
    void a_callback_runs_once_its_event_is_committed() {
        List<List<Integer>> seen = new ArrayList<>();

        consumeThreeEvents(number -> {
            insert(number);
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    seen.add(sales());
                }
            });
        });

        assertThat(seen).containsExactly(List.of(1), List.of(1, 2), List.of(1, 2, 3));
    }

    @Test
    void a_client_of_the_writers_connection_still_shares_one_transaction() {
        consume(Sql.in(
                database,
                (event, connection) -> new JdbcTemplate(new SingleConnectionDataSource(connection, true))
                        .update("INSERT INTO sales VALUES (?)", event.event().number())));

        assertThat(sales()).containsExactly(1, 2, 3);
        assertThat(jdbc.queryForObject("SELECT count(DISTINCT xmin::text) FROM sales", Integer.class))
                .isEqualTo(1);
    }

    @Test
    void a_writer_chooses_the_database_of_a_routing_data_source() {
        DriverManagerDataSource tenant =
                new DriverManagerDataSource(PostgresqlServer.shared().createDatabase());
        new JdbcTemplate(tenant).execute("CREATE TABLE sales (n int)");
        AtomicBoolean isWriting = new AtomicBoolean();
        AbstractRoutingDataSource routing = new AbstractRoutingDataSource() {
            @Override
            protected Object determineCurrentLookupKey() {
                return isWriting.get();
            }
        };
        routing.setTargetDataSources(Map.of(false, database, true, tenant));
        routing.afterPropertiesSet();

        consume(Sql.in(routing, (event, connection) -> {
            isWriting.set(true);
            new JdbcTemplate(routing).update("INSERT INTO sales VALUES (1)");
            isWriting.set(false);
        }));

        assertThat(sales()).isEmpty();
        assertThat(new JdbcTemplate(tenant).queryForList("SELECT n FROM sales")).hasSize(3);
    }

    private void insertIgnoringFailureOfSecond(Propagation propagation, int number) {
        Throwable unused = catchThrowable(() -> runIn(propagation, () -> {
            insert(number);
            failAt(2, number);
        }));
    }

    private void runIn(Propagation propagation, Runnable work) {
        TransactionTemplate template = new TransactionTemplate(new JdbcTransactionManager(database));
        template.setPropagationBehavior(propagation.value());
        template.executeWithoutResult(status -> work.run());
    }

    private static void failAt(int failing, int number) {
        if (number == failing) {
            throw new IllegalArgumentException("planned failure");
        }
    }

    private void insert(int number) {
        jdbc.update("INSERT INTO sales VALUES (?)", number);
    }

    private List<Integer> sales() {
        return jdbc.query("SELECT n FROM sales ORDER BY n", (row, index) -> row.getInt(1));
    }

    private void consumeThreeEvents(IntConsumer writer) {
        consume(Sql.in(
                database, (event, connection) -> writer.accept(event.event().number())));
    }

    private static void consume(Sql<Till.Sold> sql) {
        EntityKit<Till> till = EntityKit.of(Till::new, "1");
        for (int count = 0; count < 3; count++) {
            till.ask(new Till.Sell());
        }
        ConsumerKit.of(Till.class, sql).read(till);
    }

    public static final class Till extends EventSourcedEntity<Till, Integer, Till.Sold> {
        public record Sell() implements Request<Till, Void> {}

        public record Sold(int number) {}

        public Till() {
            super(0);
            on(Sell.class, sell -> persist(new Sold(state() + 1)).thenDone());
        }

        @Override
        protected Integer apply(Integer count, Sold sold) {
            return sold.number();
        }
    }
}
