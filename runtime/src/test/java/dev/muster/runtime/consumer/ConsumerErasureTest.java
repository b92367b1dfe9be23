package dev.muster.runtime.consumer;

import static dev.muster.runtime.consumer.ConsumerSkipTest.add;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.sqlite.SqliteEventLog;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntitySettings;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Erases and damages events on a real node. */
@Tag("extended")
@Tag("real-time")
class ConsumerErasureTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final long GENERATION_END = 1 << 20;
    private static final Map<String, String> CUSTOM_LOG =
            Map.of("muster.persistence.sqlite.journal.event-log", RepeatingLog.class.getName());

    @TempDir
    private Path data;

    private final Queue<String> plain = new ConcurrentLinkedQueue<>();
    private final Queue<String> registered = new ConcurrentLinkedQueue<>();

    /** An application's own event log, whose streams always begin with the first event. */
    public static final class RepeatingLog implements EventLog {
        private final EventLog stored;

        public RepeatingLog(ExtendedActorSystem system) {
            stored = new SqliteEventLog(system);
        }

        @Override
        public Source<EntityEvent<Object>, NotUsed> events(String entityType, Slices slices, EventOffset after) {
            return stored.events(entityType, slices, EventOffset.START);
        }
    }

    @Test
    @Tag("slow")
    void a_resumed_consumer_gets_no_event_that_was_erased_during_the_pause() {
        try (Node node = withErasures(withPlainConsumer(shop())).start()) {
            List<EventConsumer> consumers = List.of(node.consumer("plain"), node.consumer("view"));
            add(node, 1);
            awaitCalls(plain, "1");
            awaitCalls(registered, "1");
            consumers.forEach(consumer -> join(consumer.pause()));
            add(node, 2);
            consumers.forEach(consumer -> await().atMost(PATIENCE)
                    .until(() -> !join(consumer.status()).lag().isZero()));

            erase(node);
            consumers.forEach(consumer -> join(consumer.resume()));
            add(node, 3);

            awaitCalls(plain, "1", "gap", "3");
            awaitCalls(registered, "1", "erased o1", "3");
        }
    }

    @Test
    @Tag("slow")
    void a_failing_erasure_is_named_and_can_be_skipped() {
        Node.Builder shop = shop().consumer(
                        "view",
                        Order.class,
                        event -> record(registered, event),
                        erasure -> failedFuture(new IllegalStateException("the index is down")));
        try (Node node = shop.start()) {
            EventConsumer view = node.consumer("view");
            add(node, 1);
            awaitCalls(registered, "1");
            erase(node);
            add(node, 2);

            assertThat(awaitStall(view).event()).contains(new EventRef("Order", "o1", GENERATION_END, "(erasure)"));
            assertThat(join(view.status()).failures().values())
                    .singleElement()
                    .asString()
                    .contains("Failed to handle the erasure [Order|o1#1048576]", "the index is down");
            join(view.skip("o1", GENERATION_END));

            awaitCalls(registered, "1", "2");
        }
    }

    @Test
    @Tag("slow")
    void a_damaged_event_is_named_and_can_be_skipped() throws SQLException {
        try (Node node = withPlainConsumer(shop()).start()) {
            EventConsumer consumer = node.consumer("plain");
            join(consumer.pause());
            add(node, 1, 2, 3);
            String file = node.system().settings().config().getString("muster.persistence.sqlite.file");
            try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file + "?busy_timeout=60000");
                    Statement statement = connection.createStatement()) {
                statement.execute("UPDATE event SET payload = substr(payload, 1, 2) WHERE sequence_nr = 2"
                        + " AND entity = (SELECT entity FROM entity WHERE persistence_id = 'Order|o1')");
            }
            join(consumer.resume());

            assertThat(awaitStall(consumer).event()).contains(new EventRef("Order", "o1", 2, "(damaged)"));
            join(consumer.skip("o1", 2));

            awaitCalls(plain, "1", "3");
        }
    }

    @Test
    @Tag("slow")
    void a_reset_lets_a_release_without_the_handler_run_the_consumer() {
        try (Node node = withErasures(shop()).start()) {
            add(node, 1);
            awaitCalls(registered, "1");
        }

        try (Node node = withoutErasures(shop()).start()) {
            EventConsumer view = node.consumer("view");
            assertThat(awaitStall(view).reason()).contains("has no erasure handler on this node");
            join(view.reset());
            join(view.resume());

            awaitCalls(registered, "1", "1");
        }
    }

    @Test
    void a_late_handler_stalls_until_the_consumer_is_reset() {
        eraseWithoutHandler();

        try (Node node = withErasures(shop()).start()) {
            EventConsumer view = node.consumer("view");
            assertThat(awaitStall(view).reason()).contains("reset it and rebuild its output", "missed-erasures");
            join(view.reset());
            join(view.resume());

            awaitCalls(registered, "1", "2", "erased o1", "2");
        }
    }

    @Test
    @Tag("slow")
    void a_late_handler_continues_if_that_is_accepted() {
        eraseWithoutHandler();

        try (Node node = withErasures(shop())
                .settings(Map.of("muster.accepted-risks", "missed-erasures"))
                .start()) {
            add(node, 3);

            awaitCalls(registered, "1", "2", "3");
        }
    }

    private void eraseWithoutHandler() {
        try (Node node = withoutErasures(shop()).start()) {
            add(node, 1);
            awaitCalls(registered, "1");
            erase(node);
            add(node, 2);
            await().atMost(PATIENCE).until(() -> registered.contains("2"));
            registered.remove("gap");
        }
    }

    @Test
    @Tag("slow")
    void keep_rollback_lets_a_release_without_the_handler_continue() {
        try (Node node = withErasures(shop()).start()) {
            add(node, 1);
            awaitCalls(registered, "1");
        }
        try (Node node = withErasures(shop())
                .settings(Map.of("muster.keep-rollback", true))
                .start()) {
            erase(node);
            awaitCalls(registered, "1", "erased o1");
        }

        try (Node node = withoutErasures(shop()).start()) {
            add(node, 2);

            awaitCalls(registered, "1", "erased o1", "2");
        }
    }

    @Test
    @Tag("slow")
    void a_node_with_a_custom_event_log_refuses_an_erasure_handler() {
        assertThatThrownBy(() -> withErasures(shop()).settings(CUSTOM_LOG).start())
                .hasMessageContaining("[view] handles erasures, which a custom EventLog cannot supply");
    }

    @Test
    @Tag("slow")
    void reading_again_after_a_pause_repeats_no_call_even_if_the_log_repeats_events() {
        try (Node node = withPlainConsumer(shop()).settings(CUSTOM_LOG).start()) {
            add(node, 1);
            awaitCalls(plain, "1");

            join(node.consumer("plain").pause());
            join(node.consumer("plain").resume());
            add(node, 2);

            awaitCalls(plain, "1", "2");
        }
    }

    private Node.Builder shop() {
        return Node.named("shop")
                .port(0)
                .data(data)
                .entity(Order.class, Order::new, EntitySettings.defaults().withAskTimeout(PATIENCE));
    }

    private Node.Builder withPlainConsumer(Node.Builder node) {
        return node.consumer("plain", Order.class, event -> record(plain, event));
    }

    private Node.Builder withErasures(Node.Builder node) {
        return node.consumer(
                "view",
                Order.class,
                event -> record(registered, event),
                erasure -> completedFuture(registered.add("erased " + erasure.entityId())));
    }

    private Node.Builder withoutErasures(Node.Builder node) {
        return node.consumer("view", Order.class, event -> record(registered, event));
    }

    private static CompletionStage<?> record(Queue<String> calls, EntityEvent<Order.Added> event) {
        return completedFuture(
                calls.add(event.isGap() ? "gap" : "" + event.event().cents()));
    }

    private static void erase(Node node) {
        node.entity(Order.class, "o1").await(new Order.Cancel());
    }

    private static void awaitCalls(Queue<String> calls, String... expected) {
        await().atMost(PATIENCE).until(() -> calls.size() >= expected.length);
        assertThat(calls).containsExactly(expected);
    }

    private static StalledShare awaitStall(EventConsumer consumer) {
        return await().atMost(PATIENCE)
                .until(() -> join(consumer.stalledShares()).stream().findFirst(), Optional::isPresent)
                .orElseThrow();
    }

    private static <T> T join(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }
}
