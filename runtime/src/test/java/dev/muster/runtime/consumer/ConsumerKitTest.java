package dev.muster.runtime.consumer;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.muster.runtime.consumer.ConsumerKit.Message;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.Request;
import dev.muster.sharding.UnserializableMessage;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.sqlite.SQLiteDataSource;

@Tag("extended")
class ConsumerKitTest {
    private final EntityKit<Order> ann = EntityKit.of(Order::new, "ann");
    private final EntityKit<Order> bob = EntityKit.of(Order::new, "bob");

    @Test
    void an_entity_consumer_sends_each_message_once_across_a_restart() {
        ConsumerKit<Order, Order.Added> bills = ConsumerKit.of(
                Order.class,
                (event, to) -> to.send(
                        Bill.class, event.entityId(), new Bill.Add(event.event().cents())));
        ann.ask(new Order.Add(1));
        bob.ask(new Order.Add(2));

        bills.read(ann);
        bills.read(bob);
        bills.restart();
        ann.ask(new Order.Add(3));
        bills.read(ann);

        assertThat(bills.sent())
                .containsExactly(
                        new Message(Bill.class, "ann", new Bill.Add(1)),
                        new Message(Bill.class, "bob", new Bill.Add(2)),
                        new Message(Bill.class, "ann", new Bill.Add(3)));
    }

    @Test
    void a_general_consumer_gets_the_same_events_again_after_a_restart() {
        List<String> calls = new ArrayList<>();
        ConsumerKit<Order, Order.Added> mails =
                ConsumerKit.of(Order.class, event -> completedFuture(calls.add(event.key() + " " + event.storedAt())));
        ann.restartAt(Instant.parse("2026-05-01T00:00:00Z"));
        ann.ask(new Order.Add(1));

        mails.read(ann);
        ann.advance(Duration.ofDays(1));
        mails.read(ann);
        mails.restart();

        assertThat(calls).containsExactly("Order|ann#1 2026-05-01T00:00:00Z", "Order|ann#1 2026-05-01T00:00:00Z");
    }

    @Test
    void a_failing_event_blocks_later_events_and_is_retried() {
        List<Long> mailed = new ArrayList<>();
        AtomicBoolean isDown = new AtomicBoolean(true);
        ConsumerKit<Order, Order.Added> mails = ConsumerKit.of(
                Order.class,
                event -> event.sequenceNr() == 2 && isDown.get()
                        ? failedFuture(new IOException("no mail today"))
                        : completedFuture(mailed.add(event.sequenceNr())));
        List.of(1L, 2L, 3L).forEach(cents -> ann.ask(new Order.Add(cents)));

        assertThatIllegalStateException().isThrownBy(() -> mails.read(ann)).withCauseInstanceOf(IOException.class);
        assertThat(mailed).containsExactly(1L);
        isDown.set(false);
        mails.read(ann);

        assertThat(mailed).containsExactly(1L, 2L, 3L);
    }

    @Test
    void a_row_is_written_once_despite_a_failure_and_a_restart(@TempDir Path folder) throws SQLException {
        DataSource database = database(folder);
        AtomicBoolean failsOnce = new AtomicBoolean(true);
        Sql<Order.Added> sql = Sql.in(database, (event, connection) -> {
            try (PreparedStatement insert = connection.prepareStatement("INSERT INTO orders VALUES (?)")) {
                insert.setLong(1, event.event().cents());
                insert.executeUpdate();
            }
            if (event.sequenceNr() == 2 && failsOnce.getAndSet(false)) {
                throw new SQLException("deadlock");
            }
        });
        ConsumerKit<Order, Order.Added> orders = ConsumerKit.of(Order.class, sql);
        ann.ask(new Order.Add(1));
        ann.ask(new Order.Add(10));

        assertThatIllegalStateException().isThrownBy(() -> orders.read(ann)).withMessageContaining("deadlock");
        assertThat(sum(database)).isEqualTo(1);
        orders.restart();
        orders.restart();
        assertThat(sum(database)).isEqualTo(11);

        ConsumerKit.of(Order.class, sql).read(ann);
        assertThat(sum(database)).as("another kit begins with the first event").isEqualTo(22);
    }

    @Test
    void a_writer_cannot_end_the_transaction(@TempDir Path folder) throws SQLException {
        ConsumerKit<Order, Order.Added> orders =
                ConsumerKit.of(Order.class, Sql.in(database(folder), (event, connection) -> connection.commit()));
        ann.ask(new Order.Add(1));

        assertThatIllegalStateException()
                .isThrownBy(() -> orders.read(ann))
                .withMessageContaining("must not call commit()");
    }

    @Test
    void an_error_is_reported_with_the_key_of_its_event() {
        ConsumerKit<Order, Order.Added> mails = ConsumerKit.of(Order.class, event -> {
            throw new StackOverflowError();
        });
        ann.ask(new Order.Add(1));

        assertThatIllegalStateException()
                .isThrownBy(() -> mails.read(ann))
                .withMessageContaining("[Order|ann#1]")
                .withCauseInstanceOf(StackOverflowError.class);
    }

    @Test
    void messages_that_a_node_would_reject_fail_in_the_kit_too() {
        ann.ask(new Order.Add(1));

        assertThatIllegalStateException()
                .isThrownBy(() -> sendToBill("", new Bill.Add(1)))
                .withMessageContaining("at least one character");
        assertThatIllegalStateException()
                .isThrownBy(() -> sendToBill("\uD83D", new Bill.Add(1)))
                .withMessageContaining("must be Unicode");
        assertThatIllegalStateException()
                .isThrownBy(() -> sendToBill("ann", new Bill.Note("x".repeat(17 << 20))))
                .withCauseInstanceOf(UnserializableMessage.class);
    }

    private void sendToBill(String id, Request<Bill, ?> message) {
        ConsumerKit.of(Order.class, (event, to) -> to.send(Bill.class, id, message))
                .read(ann);
    }

    @Test
    void a_sender_cannot_be_used_after_the_function_has_returned() {
        List<Sender> leaked = new ArrayList<>();
        ann.ask(new Order.Add(1));
        ConsumerKit.of(Order.class, (event, to) -> leaked.add(to)).read(ann);

        assertThatIllegalStateException()
                .isThrownBy(() -> leaked.get(0).send(Bill.class, "ann", new Bill.Add(1)))
                .withMessageContaining("before its function returns");
    }

    @Test
    void every_call_runs_on_the_test_thread_even_after_an_asynchronous_stage() {
        List<Thread> threads = new ArrayList<>();
        ConsumerKit<Order, Order.Added> mails = ConsumerKit.of(Order.class, event -> {
            threads.add(Thread.currentThread());
            return new CompletableFuture<>()
                    .completeOnTimeout("sent", event.sequenceNr() == 1 ? 20 : 0, TimeUnit.MILLISECONDS);
        });
        for (int i = 0; i < 250; i++) {
            ann.ask(new Order.Add(1));
        }

        mails.read(ann);

        assertThat(threads).hasSize(250).containsOnly(Thread.currentThread());
    }

    @Test
    void reading_an_erased_entity_throws() {
        ConsumerKit<Order, Order.Added> mails = ConsumerKit.of(Order.class, event -> completedFuture(true));
        ann.ask(new Order.Add(1));
        mails.read(ann);

        ann.ask(new Order.Cancel());

        assertThatIllegalArgumentException()
                .isThrownBy(() -> mails.read(ann))
                .withMessageContaining("[Order|ann] had 1 events but now has 0");
    }

    @Test
    void an_erasure_arrives_between_the_generations_and_a_restart_does_not_repeat_it_afterward() {
        List<String> calls = new ArrayList<>();
        ConsumerKit<Order, Order.Added> view = ConsumerKit.of(
                Order.class,
                event -> completedFuture(calls.add(event.key())),
                erasure -> completedFuture(calls.add("erased " + erasure.key())));
        ann.ask(new Order.Add(1));
        view.read(ann);

        ann.ask(new Order.Cancel());
        ann.ask(new Order.Add(2));
        view.read(ann);
        view.restart();

        assertThat(calls)
                .containsExactly("Order|ann#1", "erased Order|ann#1048576", "Order|ann#1048577", "Order|ann#1048577");
    }

    @Test
    void an_entity_consumer_sends_the_message_for_an_erasure_once_across_a_restart() {
        ConsumerKit<Order, Order.Added> bills = ConsumerKit.of(
                Order.class,
                (event, to) -> {},
                (erasure, to) -> to.send(Bill.class, erasure.entityId(), new Bill.Note("erased")));
        ann.ask(new Order.Add(1));
        ann.ask(new Order.Cancel());

        bills.read(ann);
        bills.restart();
        bills.read(ann);

        assertThat(bills.sent()).containsExactly(new Message(Bill.class, "ann", new Bill.Note("erased")));
    }

    private static DataSource database(Path folder) throws SQLException {
        SQLiteDataSource database = new SQLiteDataSource();
        database.setUrl("jdbc:sqlite:" + folder.resolve("views.db"));
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE orders (cents BIGINT)");
        }
        return database;
    }

    private static long sum(DataSource database) throws SQLException {
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement();
                ResultSet sum = statement.executeQuery("SELECT SUM(cents) FROM orders")) {
            assertThat(sum.next()).isTrue();
            return sum.getLong(1);
        }
    }
}
