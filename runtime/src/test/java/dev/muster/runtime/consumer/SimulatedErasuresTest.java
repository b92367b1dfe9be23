package dev.muster.runtime.consumer;

import static dev.muster.runtime.consumer.SimulatedConsumersTest.shop;
import static dev.muster.runtime.consumer.SqlConsumerContract.execute;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.persistence.EntityEvent;
import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Erases entities while consumers run in an {@link ApplicationKit}. */
@Tag("extended")
class SimulatedErasuresTest {
    /** A projection that records its calls. It fails on a negative amount, and blocks on a zero. */
    private static final class Recorder {
        final List<String> calls = new ArrayList<>();
        final CompletableFuture<Void> blocked = new CompletableFuture<>();

        CompletionStage<?> onEvent(EntityEvent<Order.Added> event) {
            if (event.isGap()) {
                return completedFuture(calls.add("gap"));
            }
            if (event.event().cents() < 0) {
                return failedFuture(new IllegalArgumentException("negative amount"));
            }
            calls.add("" + event.event().cents());
            return event.event().cents() == 0 ? blocked : completedFuture(null);
        }

        Node.Builder withErasures() {
            return shop().consumer("view", Order.class, this::onEvent, erasure -> completedFuture(calls.add("erased")));
        }

        Node.Builder withoutErasures() {
            return shop().consumer("view", Order.class, this::onEvent);
        }
    }

    private final Recorder view = new Recorder();

    @Test
    void a_consumer_that_has_caught_up_gets_the_erasure_without_a_later_event() {
        try (ApplicationKit app = ApplicationKit.of(view.withErasures(), 1)) {
            add(app, 1, 2);
            app.settle();

            erase(app);
            app.settle();

            assertThat(view.calls).containsExactly("1", "2", "erased");
            assertThat(app.trace()).contains("has handled an erasure [Order|a#1048576]");
        }
    }

    @Test
    void a_consumer_that_is_behind_gets_the_erasure_instead_of_a_gap() {
        try (ApplicationKit app = ApplicationKit.of(shop(), 1)) {
            add(app, 1, 2);
            erase(app);
            add(app, 3);

            app.switchTo(view.withErasures());
            app.settle();

            assertThat(view.calls).containsExactly("erased", "3");
        }
    }

    @Test
    void an_erasure_is_never_repeated_after_an_event_of_the_next_generation() {
        ApplicationKit.explore(40, Recorder::new, recorder -> shop(), (recorder, app) -> {
            add(app, 1);
            erase(app);
            add(app, 2, 3);

            app.switchTo(recorder.withErasures());
            app.injectFaults();
            app.advance(Duration.ofMinutes(1));
            app.settle();

            assertThat(String.join(" ", recorder.calls)).matches("(erased )+2[ 23]*3");
        });
    }

    @Test
    void the_message_for_an_erasure_takes_effect_once_under_all_faults() {
        ApplicationKit.explore(
                15,
                () -> shop().consumer(
                                "bills",
                                Order.class,
                                (event, to) -> to.send(
                                        Bill.class,
                                        "events",
                                        new Bill.Add(event.event().cents())),
                                (erasure, to) -> to.send(Bill.class, "erasures", new Bill.Add(1))),
                app -> {
                    eraseUnderFaults(app);

                    assertThat(app.state(Bill.class, "erasures")).isEqualTo(1L);
                });
    }

    @Test
    void an_sql_projection_deletes_its_rows_once_under_all_faults() {
        ApplicationKit.explore(
                6,
                SimulatedConsumersTest::newDatabase,
                database -> shop().consumer(
                                "rows",
                                Order.class,
                                Sql.in(
                                        database,
                                        (event, connection) -> execute(
                                                connection,
                                                "INSERT INTO sales VALUES ("
                                                        + event.event().cents() + ")"),
                                        (erasure, connection) -> execute(
                                                connection,
                                                "DELETE FROM sales WHERE cents > 0; INSERT INTO sales VALUES (0)"))),
                (database, app) -> {
                    eraseUnderFaults(app);

                    assertThat(readAndShutDown(database)).containsExactly(0L, 3L);
                });
    }

    /** Only the consumer meets the faults, so that the entity is erased exactly once. */
    private static void eraseUnderFaults(ApplicationKit app) {
        add(app, 1, 2);
        app.settle();
        erase(app);
        add(app, 3);
        app.injectFaults();
        app.advance(Duration.ofMinutes(1));
        app.settle();
    }

    @Test
    void erasing_the_entity_of_a_poison_event_unblocks_the_share() {
        try (ApplicationKit app = ApplicationKit.of(view.withErasures(), 1)) {
            add(app, -1);
            app.advance(Duration.ofHours(1));

            erase(app);
            add(app, 2);
            app.advance(Duration.ofSeconds(61));

            assertThat(view.calls).containsExactly("erased", "2");
        }
    }

    @Test
    void events_that_are_erased_while_they_wait_behind_a_slow_call_become_a_gap() {
        try (ApplicationKit app = ApplicationKit.of(shop(), 1)) {
            add(app, 0, 1, 2);
            app.switchTo(view.withoutErasures());
            app.advance(Duration.ofSeconds(10));
            assertThat(view.calls).containsExactly("0");

            erase(app);
            app.advance(ShareReader.MAX_BUFFER_TIME);
            view.blocked.complete(null);
            app.settle();

            assertThat(view.calls).containsExactly("0", "gap");
        }
    }

    @Test
    void an_event_that_is_erased_during_a_short_pause_becomes_a_gap() {
        try (ApplicationKit app = ApplicationKit.of(view.withoutErasures(), 1)) {
            add(app, 1);
            app.settle();
            EntityRef<ConsumerShare> share =
                    app.entity(ConsumerShare.class, "view|Order|" + SimulatedConsumerHost.shareIndexOf("Order|a"));
            share.await(new ConsumerShare.Pause());
            add(app, 2);
            app.advance(Duration.ofSeconds(1));

            erase(app);
            share.await(new ConsumerShare.Resume());
            app.settle();

            assertThat(view.calls).containsExactly("1", "gap");
        }
    }

    @Test
    void a_handler_of_a_later_release_gets_the_erasures_after_the_offset() {
        try (ApplicationKit app = ApplicationKit.of(view.withoutErasures(), 1)) {
            add(app, 1);
            erase(app);
            add(app, 2);
            app.settle();
            erase(app);
            view.calls.clear();

            app.switchTo(view.withErasures());
            app.settle();

            assertThat(view.calls).containsExactly("erased");
        }
    }

    @Test
    void a_release_without_the_handler_stalls_even_if_the_share_was_idle_in_the_release_with_it() {
        try (ApplicationKit app = ApplicationKit.of(view.withoutErasures(), 1)) {
            add(app, 1);
            app.settle();
            app.switchTo(view.withErasures());
            app.settle();

            app.switchTo(view.withoutErasures());
            erase(app);
            add(app, 2);

            assertThatThrownBy(app::settle).hasMessageContaining("has no erasure handler on this node");
            app.switchTo(view.withErasures());
            app.settle();
            assertThat(view.calls).containsExactly("1", "erased", "2");
        }
    }

    private static void add(ApplicationKit app, long... amounts) {
        for (long cents : amounts) {
            app.entity(Order.class, "a").await(new Order.Add(cents));
        }
    }

    private static void erase(ApplicationKit app) {
        app.entity(Order.class, "a").await(new Order.Cancel());
    }

    private static List<Long> readAndShutDown(DataSource database) throws SQLException {
        List<Long> amounts = new ArrayList<>();
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement()) {
            try (ResultSet rows = statement.executeQuery("SELECT cents FROM sales ORDER BY cents")) {
                while (rows.next()) {
                    amounts.add(rows.getLong(1));
                }
            }
            statement.execute("SHUTDOWN");
        }
        return amounts;
    }
}
