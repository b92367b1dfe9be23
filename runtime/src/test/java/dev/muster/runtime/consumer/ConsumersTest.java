package dev.muster.runtime.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import dev.muster.entityapi.protocol.ShardingStats;
import dev.muster.runtime.CapturedLog;
import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.sharding.EntitySettings;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.sqlite.SQLiteDataSource;

@Tag("real-time")
@Tag("extended")
class ConsumersTest {
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(Duration.ofMinutes(1));
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @TempDir
    private Path data;

    private final AtomicBoolean isBroken = new AtomicBoolean();

    @Test
    @Tag("slow")
    void messages_to_entities_take_effect_once_across_a_node_restart() throws Exception {
        try (Node node = start(bills())) {
            for (int order = 0; order < 30; order++) {
                add(node, "o" + order, 1);
                add(node, "o" + order, 2);
            }
            awaitBill(node, 90);
        }
        try (Node node = start(bills())) {
            add(node, "o1", 5);

            awaitBill(node, 95);
        }
    }

    @Test
    void a_rejected_message_is_logged_and_the_consumer_continues() {
        try (CapturedLog log = new CapturedLog("dev.muster.entities.outbox.MessageRelay", Level.WARN);
                Node node = start(bills())) {
            add(node, "o1", -1);
            add(node, "o1", 2);

            awaitBill(node, 2);
            assertThat(log.messages())
                    .filteredOn(line -> line.contains("a bill only grows"))
                    .singleElement()
                    .asString()
                    .contains("bills|Order", "the consumer skips it and continues")
                    .doesNotContain("onRejected");
        }
    }

    @Test
    void closing_a_node_with_an_idle_consumer_drops_no_message() {
        ShardingStats stats;
        try (Node node = start(bills())) {
            stats = ShardingStats.of(node.system());
            add(node, "o1", 1);
            awaitBill(node, 1);
            await().atMost(PATIENCE)
                    .until(() -> get(node.consumer("bills").status()).lag().isZero());
        }

        assertThat(stats.undeliveredRequests.sum()).isZero();
    }

    @Test
    void a_consumer_that_is_reset_sends_everything_again() throws Exception {
        try (Node node = start(bills())) {
            add(node, "o1", 1);
            add(node, "o2", 2);
            awaitBill(node, 3);

            get(node.consumer("bills").reset());
            add(node, "o2", 4);
            assertThat(get(node.consumer("bills").status()).isPaused()).isTrue();
            get(node.consumer("bills").resume());

            awaitBill(node, 3 + 7);
        }
    }

    @Test
    void rows_and_the_offset_are_written_in_one_transaction() throws Exception {
        DataSource database = database();
        try (Node node = start(orders(database))) {
            for (int i = 1; i <= 200; i++) {
                add(node, "o" + i % 20, i);
            }
            await().atMost(PATIENCE).until(() -> sum(database) == 200 * 201 / 2);
        }
        try (Node node = start(orders(database))) {
            add(node, "o1", 1000);

            await().atMost(PATIENCE).until(() -> sum(database) >= 1000 + 200 * 201 / 2);
            assertThat(sum(database)).isEqualTo(1000 + 200 * 201 / 2);
            get(node.consumer("orders").reset());
            execute(database, "DELETE FROM orders");
            get(node.consumer("orders").resume());
            await().atMost(PATIENCE).until(() -> sum(database) == 1000 + 200 * 201 / 2);
        }
    }

    @Test
    void a_failing_consumer_stalls_reports_the_reason_and_recovers_automatically() throws Exception {
        DataSource database = database();
        isBroken.set(true);
        try (Node node = start(orders(database).web(0))) {
            add(node, "o1", 1);
            add(node, "o1", 2);

            await().atMost(PATIENCE)
                    .until(() ->
                            !get(node.consumer("orders").status()).failures().isEmpty());
            ConsumerStatus status = get(node.consumer("orders").status());
            assertThat(status.failures().values()).singleElement().asString().contains("the disk is full");
            assertThat(status.lag()).isPositive();
            assertThat(metrics(node)).contains("muster_consumer_failing_shares{consumer=\"orders\"} 1");
            assertThat(sum(database)).isZero();

            isBroken.set(false);
            await().atMost(PATIENCE).until(() -> sum(database) == 3);
            await().atMost(PATIENCE)
                    .until(() ->
                            get(node.consumer("orders").status()).failures().isEmpty());
            assertThat(metrics(node)).contains("muster_consumer_failing_shares{consumer=\"orders\"} 0");
        }
    }

    @Test
    void a_function_gets_events_in_order_with_their_keys_and_is_retried_until_it_succeeds() throws Exception {
        Queue<String> keys = new ConcurrentLinkedQueue<>();
        Queue<Instant> times = new ConcurrentLinkedQueue<>();
        Instant before = Instant.now().minusMillis(1);
        isBroken.set(true);
        try (Node node = start(builder().consumer("mails", Order.class, event -> {
            times.add(event.storedAt());
            keys.add(event.key());
            return isBroken.getAndSet(false)
                    ? CompletableFuture.failedFuture(new IllegalStateException("no mail server"))
                    : CompletableFuture.completedFuture("sent");
        }))) {
            add(node, "o1", 1);
            add(node, "o1", 2);

            await().atMost(PATIENCE).until(() -> keys.size() == 3);
            assertThat(keys).containsExactly("Order|o1#1", "Order|o1#1", "Order|o1#2");
            assertThat(times).allSatisfy(time -> assertThat(time).isBetween(before, Instant.now()));
        }
    }

    @Test
    void a_paused_consumer_handles_nothing_and_reports_its_lag() throws Exception {
        Queue<String> keys = new ConcurrentLinkedQueue<>();
        try (Node node = start(builder().consumer("mails", Order.class, event -> {
            keys.add(event.key());
            return CompletableFuture.completedFuture("sent");
        }))) {
            get(node.consumer("mails").pause());
            add(node, "o1", 1);
            await().atMost(PATIENCE)
                    .until(() -> get(node.consumer("mails").status()).lag().toMillis() > 0);
            assertThat(keys).isEmpty();

            get(node.consumer("mails").resume());

            await().atMost(PATIENCE).until(() -> keys.size() == 1);
        }
    }

    @Test
    @Tag("slow")
    void a_gap_of_deleted_events_fails_a_function_that_does_not_skip_it() throws Exception {
        try (Node node = start(builder())) {
            add(node, "o1", 1);
            get(node.entity(Order.class, "o1").ask(new Order.Cancel()));
        }
        Queue<String> gaps = new ConcurrentLinkedQueue<>();
        try (Node node = start(bills().consumer("careful", Order.class, event -> {
            gaps.add(event.key() + " " + event.isGap());
            return CompletableFuture.completedFuture(null);
        }))) {
            await().atMost(PATIENCE)
                    .until(() ->
                            !get(node.consumer("bills").status()).failures().isEmpty());
            assertThat(get(node.consumer("bills").status()).failures().values())
                    .singleElement()
                    .asString()
                    .contains("were deleted before they could be read");
            await().atMost(PATIENCE).until(() -> List.copyOf(gaps).equals(List.of("Order|o1#1048576 true")));
        }
    }

    @Test
    void events_of_an_entity_that_was_erased_and_reused_are_still_handled() throws Exception {
        DataSource database = database();
        try (Node node = start(orders(database))) {
            add(node, "o1", 1);
            await().atMost(PATIENCE).until(() -> sum(database) == 1);
            get(node.entity(Order.class, "o1").ask(new Order.Cancel()));
            add(node, "o1", 2);

            await().atMost(PATIENCE).until(() -> sum(database) == 3);
        }
    }

    @Test
    void invalid_consumer_definitions_are_rejected() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> bills().consumer("bills", Order.class, event -> CompletableFuture.completedFuture(1)))
                .withMessageContaining("two consumers");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> builder().consumer("a|b", Order.class, (event, to) -> {}))
                .withMessageContaining("[a|b]");
        assertThatThrownBy(() -> Node.named("demo")
                        .data(data)
                        .consumer("bills", Order.class, (event, to) -> {})
                        .start())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("Order is not an entity type of this node");
    }

    private Node.Builder builder() {
        return Node.named("demo")
                .data(data)
                .shards(4)
                .entity(Order.class, Order::new, PATIENT)
                .entity(Bill.class, Bill::new, PATIENT);
    }

    private Node.Builder bills() {
        return builder()
                .consumer(
                        "bills",
                        Order.class,
                        (event, to) -> to.send(
                                Bill.class, "all", new Bill.Add(event.event().cents())));
    }

    private Node.Builder orders(DataSource database) {
        return builder().consumer("orders", Order.class, Sql.in(database, (event, connection) -> {
            if (isBroken.get()) {
                throw new SQLException("the disk is full");
            }
            try (PreparedStatement insert = connection.prepareStatement("INSERT INTO orders VALUES (?, ?)")) {
                insert.setString(1, event.entityId());
                insert.setLong(2, event.event().cents());
                insert.executeUpdate();
            }
        }));
    }

    private static Node start(Node.Builder builder) {
        return builder.start();
    }

    private static void add(Node node, String order, long cents) {
        node.entity(Order.class, order).await(new Order.Add(cents));
    }

    private static void awaitBill(Node node, long total) {
        await().atMost(PATIENCE).until(() -> node.entity(Bill.class, "all").await(new Bill.Get()) >= total);
        assertThat(node.entity(Bill.class, "all").await(new Bill.Get())).isEqualTo(total);
    }

    private DataSource database() throws SQLException {
        SQLiteDataSource database = new SQLiteDataSource();
        database.setUrl("jdbc:sqlite:" + data.resolve("views.db"));
        database.getConfig().setBusyTimeout(30_000);
        execute(database, "CREATE TABLE orders (id VARCHAR(100), cents BIGINT)");
        return database;
    }

    private static void execute(DataSource database, String sql) throws SQLException {
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static long sum(DataSource database) throws SQLException {
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT coalesce(sum(cents), 0) FROM orders")) {
            row.next();
            return row.getLong(1);
        }
    }

    private static String metrics(Node node) throws Exception {
        return HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(node.webAddress().resolve("/metrics"))
                                .build(),
                        HttpResponse.BodyHandlers.ofString())
                .body();
    }

    private static <T> T get(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(1, TimeUnit.MINUTES);
    }
}
