package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.Crdts;
import dev.muster.crdt.Element;
import dev.muster.crdt.Level;
import dev.muster.membership.Membership;
import dev.muster.membership.NodeLease;
import dev.muster.runtime.durable.JournalDurableLog;
import dev.muster.runtime.shutdown.NodeShutdown;
import dev.muster.runtime.startup.StartupPlan;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.stream.LongStream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how real nodes store replicated data in the journal. */
@Tag("real-time")
@Tag("extended")
class DurableKeysTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    private Path folder;

    private Node.Builder shop() {
        return Node.named("shop").data(folder).durableKeys("blocked", "stats/*").joinTimeout(PATIENCE);
    }

    @Test
    @Tag("slow")
    void only_durable_keys_survive_a_cluster_restart() {
        try (Node first = shop().start();
                Node second = shop().seeds(first.self().node().address()).start()) {
            for (Node node : List.of(first, second)) {
                node.counters().get("stats/clicks").add(21);
                node.maps()
                        .get("stats/shop")
                        .registers()
                        .get("name", Element.strings())
                        .set("Corner");
                node.boundedCounters().get("stats/stock").add(5);
                node.counters().get("passing").add(1);
                node.presence("stats/room").join("ann", Map.of());
                assertThat(node.flush(Level.STORED, PATIENCE)).succeedsWithin(PATIENCE);
            }
        }

        try (Node next = shop().start()) {
            assertThat(next.counters().get("stats/clicks").value()).isEqualTo(42);
            assertThat(next.maps()
                            .get("stats/shop")
                            .registers()
                            .get("name", Element.strings())
                            .value())
                    .contains("Corner");
            assertThat(next.boundedCounters().get("stats/stock").value()).isEqualTo(10);
            assertThat(next.counters().get("passing").value()).isZero();
            assertThat(next.presence("stats/room").list()).isEmpty();
            assertThatThrownBy(() -> next.counters().get("stats/clicks").read(Level.STORED, PATIENCE))
                    .hasMessageContaining("which only flush supports");
        }
    }

    @Test
    void a_writer_reacquires_a_lost_journal_fence() throws SQLException {
        try (Node node = shop().start()) {
            assertThat(node.flush(Level.STORED, PATIENCE)).succeedsWithin(PATIENCE);
            assertThat(update("UPDATE entity SET epoch = epoch + 1 WHERE persistence_id = 'muster:durable-keys:shop'"))
                    .isEqualTo(1);

            LongStream.range(0, 20_000).forEach(node.sets().get("blocked", Element.longs())::add);
            assertThat(node.flush(Level.STORED, PATIENCE)).succeedsWithin(PATIENCE);
        }

        try (Node next = shop().start()) {
            assertThat(next.sets().get("blocked", Element.longs()).size()).isEqualTo(20_000);
        }
    }

    @Test
    void an_unreadable_log_fails_the_start_and_is_left_unchanged() throws SQLException {
        try (Node node = shop().start()) {
            assertThat(node.flush(Level.STORED, PATIENCE)).succeedsWithin(PATIENCE);
        }
        update("UPDATE event SET payload = x'02' WHERE payload IS NOT NULL");

        assertThatThrownBy(shop()::start)
                .isInstanceOf(StartFailure.class)
                .hasMessageStartingWith(
                        "Durable keys cannot be read: their log is corrupt or was written by a later release");

        assertThat(update("DELETE FROM event WHERE payload = x'02'")).isPositive();
    }

    @Test
    void a_flush_to_the_store_fails_on_a_node_without_durable_keys() {
        try (Node node = Node.named("shop").data(folder).start()) {
            assertThatThrownBy(() -> node.flush(Level.STORED, PATIENCE)).hasMessageContaining("muster.durable-keys");
        }
    }

    @Test
    void an_invalid_prefix_fails_the_start() {
        for (String wrong : List.of("", "a*b", "x".repeat(129))) {
            assertThatThrownBy(shop().durableKeys(wrong)::start)
                    .isInstanceOf(StartFailure.class)
                    .hasMessageStartingWith("muster.durable-keys must contain key prefixes");
        }
    }

    private int update(String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(
                        "jdbc:sqlite:" + folder.resolve("journal.db") + "?busy_timeout=120000");
                Statement statement = connection.createStatement()) {
            return statement.executeUpdate(sql);
        }
    }

    @Test
    void a_node_that_is_stopped_stops_waiting_for_durable_keys() {
        Config config = StartupPlan.create(
                        Map.of(
                                "muster.cluster-name",
                                "shop",
                                "muster.data",
                                folder.toString(),
                                "muster.durable-keys",
                                "*"),
                        null,
                        null,
                        List.of())
                .config();
        ActorSystem<?> system = ActorSystem.create(Behaviors.empty(), "muster", config);
        JournalDurableLog log = new JournalDurableLog(system, NodeLease.of(system), "shop");
        CompletionStage<Void> restored = Crdts.start(system, Membership.start(system), CrdtSettings.local(), log)
                .restored(Duration.ofDays(1));

        NodeShutdown.leaveAndTerminate(system, PATIENCE);

        assertThat(restored).failsWithin(PATIENCE).withThrowableThat().withMessageContaining("downed or stopped");
    }
}
