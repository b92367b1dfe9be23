package dev.muster.runtime.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.persistence.EntityEvent;
import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.InjectedFault;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs consumers in an {@link ApplicationKit}. */
@Tag("extended")
class SimulatedConsumersTest {
    private static final List<String> ORDERS = List.of("a", "b", "c");

    /** A consumer's function that records its calls. */
    private static final class Mailer implements Function<EntityEvent<Order.Added>, CompletionStage<?>> {
        final List<EntityEvent<Order.Added>> calls = new ArrayList<>();

        @Override
        public CompletionStage<?> apply(EntityEvent<Order.Added> event) {
            calls.add(event);
            return CompletableFuture.completedFuture(null);
        }

        Node.Builder node() {
            return shop().consumer("mails", Order.class, this);
        }

        List<String> describeCalls() {
            return calls.stream()
                    .map(event -> event.isGap()
                            ? "gap to " + event.sequenceNr()
                            : "" + event.event().cents())
                    .toList();
        }
    }

    static Node.Builder shop() {
        return Node.named("shop").entity(Order.class, Order::new).entity(Bill.class, Bill::new);
    }

    private static Node.Builder billingShop() {
        return shop().consumer("bills", Order.class, (event, to) -> {
            if (!event.isGap()) {
                to.send(Bill.class, "all", new Bill.Add(event.event().cents()));
            }
        });
    }

    private static void add(ApplicationKit app, String order, long... amounts) {
        for (long cents : amounts) {
            app.entity(Order.class, order).await(new Order.Add(cents));
        }
    }

    /** Adds to the orders under faults, lets the application settle, and returns the sum that was stored. */
    private static long addUnderFaults(ApplicationKit app, InjectedFault... faults) {
        app.injectFaults(faults);
        for (long cents = 1; cents <= 4; cents++) {
            for (String order : ORDERS) {
                app.entity(Order.class, order).tell(new Order.Add(cents));
            }
            app.advance(Duration.ofSeconds(2));
        }
        app.advance(Duration.ofMinutes(1));
        app.settle();
        return ORDERS.stream()
                .mapToLong(order -> (Long) app.state(Order.class, order))
                .sum();
    }

    private static void billsEachEventOnce(ApplicationKit app) {
        long stored = addUnderFaults(app);
        assertThat(app.state(Bill.class, "all")).isEqualTo(stored);
    }

    @Test
    void messages_to_entities_take_effect_once_under_all_faults() {
        ApplicationKit.explore(15, SimulatedConsumersTest::billingShop, SimulatedConsumersTest::billsEachEventOnce);
    }

    @Test
    @Tag("chaos")
    void messages_to_entities_take_effect_once_with_many_seeds() {
        Map<InjectedFault, Long> faults = ApplicationKit.explore(
                500, SimulatedConsumersTest::billingShop, SimulatedConsumersTest::billsEachEventOnce);

        assertThat(faults.get(InjectedFault.LOST_CALL_RESULT)).isPositive();
    }

    @Test
    void a_function_receives_every_event_in_order_under_all_faults() {
        ApplicationKit.explore(15, Mailer::new, Mailer::node, (mailer, app) -> {
            addUnderFaults(app);

            for (String order : ORDERS) {
                assertThat(mailer.calls.stream()
                                .filter(event -> event.entityId().equals(order))
                                .distinct()
                                .<Object>map(EntityEvent::event))
                        .containsExactlyElementsOf(app.events(Order.class, order));
            }
        });
    }

    @Test
    void redelivery_and_lost_results_each_repeat_calls_of_a_function() {
        for (InjectedFault fault : List.of(InjectedFault.REDELIVERY, InjectedFault.LOST_CALL_RESULT)) {
            List<Integer> callCounts = new ArrayList<>();
            ApplicationKit.explore(5, Mailer::new, Mailer::node, (mailer, app) -> {
                addUnderFaults(app, fault);
                callCounts.add(mailer.calls.size());
            });

            assertThat(callCounts)
                    .as(fault.name())
                    .allMatch(count -> count >= 12)
                    .anyMatch(count -> count > 12);
        }
    }

    @Test
    void without_faults_a_function_is_called_once_per_event_across_a_restart() {
        Mailer mailer = new Mailer();
        try (ApplicationKit app = ApplicationKit.of(mailer.node(), 1)) {
            add(app, "a", 1, 2);
            app.settle();
            app.restart();
            app.advance(Duration.ofDays(1));
            app.entity(Order.class, "a").once("key").await(new Order.Add(3));
            app.settle();

            assertThat(mailer.describeCalls()).containsExactly("1", "2", "3");
            assertThat(app.trace()).contains("consumer [mails]", "has handled Added[cents=2] [Order|a#2]");
        }
    }

    @Test
    void sql_rows_are_written_once_under_all_faults() {
        ApplicationKit.explore(
                6, SimulatedConsumersTest::newDatabase, SimulatedConsumersTest::sqlShop, (database, app) -> {
                    long stored = addUnderFaults(app);

                    assertThat(sumAndShutDown(database)).isEqualTo(stored);
                });
    }

    @Test
    void a_database_that_another_run_has_used_is_reported() throws SQLException {
        DataSource database = newDatabase();
        try (ApplicationKit first = ApplicationKit.of(sqlShop(database), 1)) {
            add(first, "a", 1);
            first.settle();
        }

        try (ApplicationKit second = ApplicationKit.of(sqlShop(database), 1)) {
            add(second, "a", 2);

            assertThatThrownBy(second::settle).hasMessageContaining("each seed an empty database");
        }
        assertThat(sumAndShutDown(database)).isEqualTo(1);
    }

    private static Node.Builder sqlShop(DataSource database) {
        return shop().consumer("rows", Order.class, Sql.in(database, (event, connection) -> {
            try (PreparedStatement insert = connection.prepareStatement("INSERT INTO sales VALUES (?)")) {
                insert.setLong(1, event.event().cents());
                insert.executeUpdate();
            }
        }));
    }

    static DataSource newDatabase() {
        JdbcDataSource database = new JdbcDataSource();
        database.setURL("jdbc:h2:mem:" + UUID.randomUUID()
                + ";DB_CLOSE_DELAY=-1;INIT=CREATE TABLE IF NOT EXISTS sales (cents BIGINT)");
        return database;
    }

    private static long sumAndShutDown(DataSource database) throws SQLException {
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement()) {
            long sum;
            try (ResultSet rows = statement.executeQuery("SELECT sum(cents) FROM sales")) {
                rows.next();
                sum = rows.getLong(1);
            }
            statement.execute("SHUTDOWN");
            return sum;
        }
    }

    @Test
    void erasure_causes_no_gap_for_a_consumer_that_has_caught_up() {
        Mailer mailer = new Mailer();
        try (ApplicationKit app = ApplicationKit.of(mailer.node(), 1)) {
            add(app, "a", 1, 2);
            app.settle();

            app.entity(Order.class, "a").await(new Order.Cancel());
            add(app, "a", 3);
            app.settle();

            assertThat(mailer.describeCalls()).containsExactly("1", "2", "3");
        }
    }

    @Test
    void a_consumer_of_a_later_release_receives_a_gap_for_erased_events() {
        Mailer mailer = new Mailer();
        try (ApplicationKit app = ApplicationKit.of(shop(), 1)) {
            add(app, "a", 1, 2);
            app.entity(Order.class, "a").await(new Order.Cancel());
            add(app, "a", 3);

            app.switchTo(mailer.node());
            app.settle();

            assertThat(mailer.describeCalls()).containsExactly("gap to 2", "3");
        }
    }

    @Test
    void events_deleted_after_a_snapshot_are_one_gap() {
        EntitySettings settings = EntitySettings.defaults().withSnapshotEvery(2).withKeptEvents(0);
        Mailer mailer = new Mailer();
        try (ApplicationKit app = ApplicationKit.of(Node.named("shop").entity(Order.class, Order::new, settings), 1)) {
            add(app, "a", 1, 2, 3, 4, 5, 6, 7);
            app.settle();

            app.switchTo(Node.named("shop")
                    .entity(Order.class, Order::new, settings)
                    .consumer("mails", Order.class, mailer));
            app.settle();

            List<String> calls = mailer.describeCalls();
            long deleted = mailer.calls.get(0).sequenceNr();
            assertThat(calls.get(0)).isEqualTo("gap to " + deleted);
            assertThat(calls.subList(1, calls.size()))
                    .containsExactlyElementsOf(
                            List.of("1", "2", "3", "4", "5", "6", "7").subList((int) deleted, 7));
        }
    }

    @Test
    void a_consumer_continues_from_its_offset_after_a_release_without_it() {
        try (ApplicationKit app = ApplicationKit.of(billingShop(), 1)) {
            add(app, "a", 1);
            app.settle();
            app.switchTo(shop());
            add(app, "a", 2);
            app.settle();
            assertThat(app.state(Bill.class, "all")).isEqualTo(1L);

            app.switchTo(billingShop());
            app.settle();

            assertThat(app.state(Bill.class, "all")).isEqualTo(3L);
        }
    }

    @Test
    void settle_names_a_failing_consumer_with_its_event_and_the_cause() {
        Node.Builder node = shop().consumer(
                        "mails",
                        Order.class,
                        event -> CompletableFuture.failedFuture(new IllegalStateException("no server")));
        try (ApplicationKit app = ApplicationKit.of(node, 1)) {
            add(app, "a", 1);

            assertThatThrownBy(app::settle)
                    .hasMessageContainingAll("consumer [mails] has not handled the event [Order|a#1]", "no server");
        }
    }

    @Test
    void a_share_that_has_been_idle_still_times_out_a_call_that_never_completes() {
        List<Long> calls = new ArrayList<>();
        Node.Builder node = shop().consumer("mails", Order.class, event -> {
            calls.add(event.event().cents());
            return calls.size() == 2 ? new CompletableFuture<>() : CompletableFuture.completedFuture(null);
        });
        try (ApplicationKit app = ApplicationKit.of(node, 1)) {
            add(app, "a", 1);
            app.advance(Duration.ofDays(1));

            add(app, "a", 2);
            app.advance(Duration.ofMinutes(6));

            assertThat(calls).containsExactly(1L, 2L, 2L);
        }
    }

    @Test
    void each_erased_event_is_handled_or_covered_by_a_gap_under_all_faults() {
        ApplicationKit.explore(15, Mailer::new, Mailer::node, (mailer, app) -> {
            add(app, "a", 1, 2);
            app.injectFaults();
            app.entity(Order.class, "a").tell(new Order.Cancel());
            app.advance(Duration.ofMinutes(1));
            app.stopFaults();
            app.advance(Duration.ofMinutes(1));
            add(app, "a", 3);
            app.settle();

            assertThat(String.join(
                            ",", mailer.describeCalls().stream().distinct().toList()))
                    .isIn("1,2,3", "gap to 2,3", "1,gap to 2,3", "1,2,gap to 2,3");
        });
    }

    @Test
    void the_trace_shows_the_faults_of_a_consumer_but_not_its_bookkeeping() {
        List<String> traces = new ArrayList<>();

        ApplicationKit.explore(3, SimulatedConsumersTest::billingShop, app -> {
            addUnderFaults(app, InjectedFault.STORE_FAILURE);
            traces.add(app.trace());
        });

        assertThat(String.join("", traces))
                .contains("FAULT at consumer [bills]: a write fails", "consumer [bills] -> Bill [all]")
                .doesNotContain("muster-consumer", "muster-forwarder", "Wake[", "OffsetState");
    }

    @Test
    void the_same_seed_gives_the_same_trace() {
        List<String> traces = new ArrayList<>();
        for (int run = 0; run < 2; run++) {
            try (ApplicationKit app = ApplicationKit.of(billingShop(), 7)) {
                addUnderFaults(app);
                traces.add(app.trace());
            }
        }

        assertThat(traces.get(1))
                .contains("consumer [bills] -> Bill [all]: Add[")
                .isEqualTo(traces.get(0));
    }

    @Test
    void a_stage_that_another_thread_completes_is_reported() throws InterruptedException {
        CompletableFuture<Void> sent = new CompletableFuture<>();
        try (ApplicationKit app = ApplicationKit.of(shop().consumer("mails", Order.class, event -> sent), 1)) {
            add(app, "a", 1);
            app.advance(Duration.ofSeconds(1));

            Thread mailThread = new Thread(() -> sent.complete(null), "smtp");
            mailThread.start();
            mailThread.join();

            assertThatThrownBy(app::settle)
                    .hasMessageContaining("The thread [smtp] completed a stage of the consumer [mails]");
        }
    }

    @Test
    void a_consumer_of_a_type_that_is_not_registered_is_rejected() {
        Node.Builder node = Node.named("shop").consumer("mails", Order.class, new Mailer());

        assertThatThrownBy(() -> ApplicationKit.of(node, 1)).hasMessageContaining("Order is not an entity type");
    }
}
