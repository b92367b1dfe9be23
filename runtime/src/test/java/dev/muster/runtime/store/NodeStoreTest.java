package dev.muster.runtime.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.entities.journal.JournalSession;
import dev.muster.entities.journal.SystemStore;
import dev.muster.entities.journal.UnloadableSnapshot;
import dev.muster.runtime.settings.NodeSettings;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.journal.EventAdapter;
import org.apache.pekko.persistence.journal.EventSeq;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the journal sessions that a node's setup selects on SQLite. */
@Tag("real-time")
@Tag("extended")
class NodeStoreTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @TempDir
    private Path data;

    private ActorSystem system;

    public static final class MarkingAdapter implements EventAdapter {
        @Override
        public String manifest(Object event) {
            return "";
        }

        @Override
        public Object toJournal(Object event) {
            return event + " written";
        }

        @Override
        public EventSeq fromJournal(Object event, String manifest) {
            return EventSeq.single(event + " read");
        }
    }

    @AfterEach
    void stop() {
        system.terminate();
        assertThat(system.getWhenTerminated()).succeedsWithin(PATIENCE);
    }

    @Test
    void a_configured_event_adapter_is_applied() {
        start("""
                muster.persistence.sqlite.journal {
                  event-adapters.marking = "%s"
                  event-adapter-bindings { "java.lang.String" = marking }
                }""".formatted(MarkingAdapter.class.getName()));
        storeEvent("a");
        List<Object> replayed = new CopyOnWriteArrayList<>();

        loaded("a").replay(1, entry -> replayed.add(entry.payload())).join();

        assertThat(replayed).containsExactly("event written read");
    }

    @ParameterizedTest
    @ValueSource(strings = {"muster.persistence.sqlite.snapshot", "pekko.persistence.snapshot-store-plugin-fallback"})
    void an_optional_snapshot_that_cannot_be_loaded_is_ignored(String section) throws SQLException {
        start(section + ".snapshot-is-optional = on");
        loaded("a").saveSnapshot(new SnapshotMetadata("a", 1, 0), "state").join();
        try (Connection file = connect();
                Statement statement = file.createStatement()) {
            assertThat(statement.executeUpdate("UPDATE snapshot SET serializer_id = 987654"))
                    .isOne();
        }

        assertThat(open("a").loadSnapshots("a", "a2")).succeedsWithin(PATIENCE).isEqualTo(List.of());
    }

    @Test
    void a_second_snapshot_that_cannot_be_loaded_does_not_hide_the_first() throws SQLException {
        start("");
        JournalSession writer = loaded("a");
        writer.saveSnapshot(new SnapshotMetadata("a", 1, 0), "first").join();
        writer.saveSnapshot(new SnapshotMetadata("a2", 2, 0), "second").join();
        try (Connection file = connect();
                Statement statement = file.createStatement()) {
            assertThat(statement.executeUpdate(
                            "UPDATE snapshot SET serializer_id = 987654 WHERE persistence_id = 'a2'"))
                    .isOne();
        }

        List<SelectedSnapshot> found = open("a").loadSnapshots("a", "a2").join();

        assertThat(found).hasSize(2);
        assertThat(found.get(0).snapshot()).isEqualTo("first");
        assertThat(found.get(1).snapshot()).isInstanceOf(UnloadableSnapshot.class);
    }

    /** Optional snapshots select the plugins, so this covers both kinds of session. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_recovery_keeps_its_permit_until_its_events_are_applied(boolean usesPlugins) {
        start("pekko.persistence.max-concurrent-recoveries = 1\n"
                + "muster.persistence.sqlite.snapshot.snapshot-is-optional = " + usesPlugins);
        storeEvent("a");
        JournalSession first = loaded("a");

        CompletableFuture<?> second = open("b").loadSnapshots("b", "b2");
        first.read(1, Long.MAX_VALUE, entry -> {}).join();
        first.append(2, List.of("a round trip to the store")).join();

        assertThat(second).isNotDone();
        first.endRecovery();
        assertThat(second).succeedsWithin(PATIENCE);
    }

    @Test
    void reads_that_continue_each_other_return_every_event_once() {
        start("");
        JournalSession session = loadedWithEvents("a", 7000);
        List<Object> replayed = new ArrayList<>();

        for (int from = 1; from <= 7000; from += 1500) {
            session.read(from, 1500, entry -> replayed.add(entry.payload())).join();
        }

        assertThat(replayed).isEqualTo(numberedEvents(7000));
    }

    @Test
    void a_later_read_fails_if_a_new_owner_has_replaced_its_events_with_a_snapshot() {
        start("");
        JournalSession former = loadedWithEvents("a", 7000);
        former.read(1, 10, entry -> {}).join();
        former.read(11, 10, entry -> {}).join();
        JournalSession owner = loaded("a");
        owner.saveSnapshot(new SnapshotMetadata("a", 5000, 0), "state").join();
        owner.deleteTo(5000).join();

        assertThat(former.read(21, 10, entry -> {}))
                .failsWithin(PATIENCE)
                .withThrowableThat()
                .withCauseInstanceOf(NoSuchElementException.class);
    }

    private JournalSession loadedWithEvents(String id, int count) {
        JournalSession writer = loaded(id);
        writer.append(1, numberedEvents(count)).join();
        writer.close();
        return loaded(id);
    }

    private static List<String> numberedEvents(int count) {
        return IntStream.rangeClosed(1, count).mapToObj(String::valueOf).toList();
    }

    @Test
    void a_session_that_is_closed_while_it_waits_leaves_the_fence_to_the_owner() {
        start("pekko.persistence.max-concurrent-recoveries = 1");
        storeEvent("a");
        JournalSession owner = loaded("a");
        JournalSession former = open("a");
        CompletableFuture<?> waiting = former.loadSnapshots("a", "a2");

        former.close();
        owner.replay(1, entry -> {}).join();

        assertThat(waiting).failsWithin(PATIENCE);
        assertThat(owner.append(2, List.of("event"))).succeedsWithin(PATIENCE);
        assertThat(open("b").loadSnapshots("b", "b2")).succeedsWithin(PATIENCE);
    }

    @Test
    void a_timeout_names_its_setting() throws SQLException {
        start("muster.persistence.sqlite.journal.circuit-breaker.call-timeout = 100ms");
        NodeStore.open(system).journalOf("creates the file").acquireFence(1).join();

        try (Connection file = connect();
                Statement statement = file.createStatement()) {
            statement.execute("BEGIN IMMEDIATE");

            assertThat(open("a").loadSnapshots("a", "a2"))
                    .failsWithin(PATIENCE)
                    .withThrowableThat()
                    .withMessageContaining("has not responded for 100 ms (circuit-breaker.call-timeout)");
        }
    }

    private void start(String settings) {
        Config config = ConfigFactory.parseString(settings)
                .withFallback(ConfigFactory.parseMap(Map.of(
                        "pekko.actor.provider", "local",
                        "pekko.persistence.journal.plugin", "muster.persistence.sqlite.journal",
                        "pekko.persistence.snapshot-store.plugin", "muster.persistence.sqlite.snapshot",
                        "muster.persistence.sqlite.file",
                                data.resolve("journal.db").toString())))
                .withFallback(ConfigFactory.load());
        system = ActorSystem.create(
                "journals", new NodeStore(NodeSettings.Storage.Store.SQLITE, config, null).toSystemSetup(config));
    }

    private void storeEvent(String id) {
        JournalSession session = loaded(id);
        session.replay(1, entry -> {}).join();
        session.append(1, List.of("event")).join();
        session.close();
    }

    private JournalSession loaded(String id) {
        JournalSession session = open(id);
        assertThat(session.loadSnapshots(id, id + "2")).succeedsWithin(PATIENCE);
        return session;
    }

    private JournalSession open(String id) {
        return SystemStore.of(system).openJournal(id);
    }

    private Connection connect() throws SQLException {
        return DriverManager.getConnection("jdbc:sqlite:" + data.resolve("journal.db"));
    }
}
