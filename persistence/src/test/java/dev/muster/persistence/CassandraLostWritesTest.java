package dev.muster.persistence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.datastax.oss.driver.api.core.CqlSession;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.persistence.EnvelopeStubSerializer.Entry;
import dev.muster.persistence.cassandra.DriverSessions;
import dev.muster.persistence.cassandra.TestCassandra;
import dev.muster.persistence.health.StoreFault;
import dev.muster.persistence.health.StoreHealth;
import dev.muster.persistence.store.BookkeepingEntries;
import java.util.List;
import java.util.UUID;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@Tag("real-time")
class CassandraLostWritesTest extends LostWritesContract {
    private static final String PARTITION = " WHERE persistence_id = ? AND partition_nr = 0";
    private static CqlSession cql;

    @BeforeAll
    static void connect() {
        Config config = TestCassandra.keyspaceOfPreviousVersion("losses").withFallback(ConfigFactory.load());
        cql = DriverSessions.open(config.getConfig("datastax-java-driver")).join();
    }

    @AfterAll
    static void disconnect() {
        if (cql != null) {
            cql.close();
        }
    }

    @Test
    void a_hole_fails_the_recovery_and_raises_a_fault_that_names_it() {
        ActorSystem node = node("");
        writerOf(node, 5);
        deleteRows(2, 3);

        assertThatThrownBy(() -> replay(node, 1)).hasMessageContaining("events 2 to 3 of [" + id + "]");

        assertThat(StoreHealth.of(node).faults())
                .singleElement()
                .extracting(StoreFault::sentence)
                .asString()
                .contains("\"" + id + "@3\" to muster.accepted-losses");
    }

    @Test
    void another_node_detects_a_loss_that_a_write_discovered() {
        JournalClient writer = writerOf(node(""), 5);
        rollEventsBackTo(3);
        writer.refusal(6);

        assertThatThrownBy(() -> replay(node(""), 1)).hasMessageContaining("events 4 to 5");
    }

    @Test
    void a_missing_partition_is_reported_as_a_loss() {
        JournalClient writer = writerOf(node(""), 5);
        cql.execute("TRUNCATE losses.event");

        assertThat(writer.refusal(6)).hasMessageContaining("events 1 to 5");
    }

    @Test
    void an_entity_continues_after_an_accepted_loss_without_reusing_its_numbers() {
        JournalClient writer = writerOf(node(""), 5);
        rollEventsBackTo(3);
        writer.refusal(6);

        ActorSystem restarted = node("muster.accepted-losses = [\"" + id + "@5\"]");

        assertThat(replay(restarted, 1)).containsExactly(1L, 2L, 3L);
        JournalClient.recovered(restarted, id, 5).write(6, List.of(Entry.EVENT));
        assertThat(replay(restarted, 1)).containsExactly(1L, 2L, 3L, 6L);
        assertThat(StoreHealth.of(restarted).faults()).isEmpty();
    }

    @Test
    void accepting_one_loss_does_not_accept_the_next() {
        ActorSystem node = node("muster.accepted-losses = [\"" + id + "@2\"]");
        writerOf(node, 5);
        deleteRows(2, 2);
        deleteRows(4, 4);

        assertThatThrownBy(() -> replay(node, 1)).hasMessageContaining("event 4 of");
    }

    @Test
    void a_wildcard_accepts_every_loss() {
        ActorSystem node = node("muster.accepted-losses = [\"*\"]");
        writerOf(node, 5);
        deleteRows(1, 2);
        deleteRows(5, 5);

        assertThat(replay(node, 1)).containsExactly(3L, 4L);
        assertThat(StoreHealth.of(node).faults()).isEmpty();
    }

    @Test
    void an_entity_whose_snapshot_is_ahead_of_the_journal_cannot_write() {
        writerOf(node(""), 5);
        rollEventsBackTo(3);
        ActorSystem restarted = node("");
        JournalClient writer = JournalClient.recovered(restarted, id, 3);

        assertThatThrownBy(() -> writer.write(6, List.of(Entry.EVENT))).hasMessageContaining("events 4 to 5");

        assertThat(StoreHealth.of(restarted).faults()).hasSize(1);
    }

    @Test
    void an_entity_does_not_recover_from_a_snapshot_that_is_ahead_of_the_journal() {
        writerOf(node(""), 5);
        cql.execute(
                "INSERT INTO losses.snapshot (persistence_id, sequence_nr, serializer_id) VALUES (?, 5, ?)",
                id,
                BookkeepingEntries.SERIALIZER_ID);
        rollEventsBackTo(3);

        assertThatThrownBy(() -> replay(node(""), 6)).hasMessageContaining("events 4 to 5");
        assertThat(replay(node("muster.accepted-losses = [\"" + id + "@5\"]"), 6))
                .isEmpty();
    }

    @Test
    void a_reader_gets_a_gap_for_lost_events() {
        ActorSystem node = node("");
        String type = "Type" + UUID.randomUUID();
        JournalClient writer = JournalClient.recovered(node, type + "|a");
        writer.write(1, List.of("lost", "lost"));
        writer.write(3, List.of("kept"));
        cql.execute(
                "DELETE FROM losses.event USING TIMESTAMP " + Long.MAX_VALUE / 2 + PARTITION + " AND sequence_nr <= 2",
                type + "|a");

        assertThat(EventLog.of(node)
                        .events(type, Slices.ALL, EventOffset.START)
                        .take(2)
                        .runWith(Sink.seq(), node)
                        .toCompletableFuture()
                        .join())
                .extracting(event -> event.sequenceNr() + (event.isGap() ? " gap" : ""))
                .containsExactly("2 gap", "3");
    }

    @Override
    Config store() {
        return TestCassandra.keyspaceOfPreviousVersion("losses");
    }

    @Override
    void rollEventsBackTo(long sequenceNr) {
        cql.execute("UPDATE losses.event SET highest = ?" + PARTITION + " IF highest > 0", sequenceNr, id);
        deleteRows(sequenceNr + 1, 5);
    }

    @Override
    void rollStateBackTo(long revision) {
        cql.execute("UPDATE losses.state SET revision = ? WHERE persistence_id = ? IF EXISTS", revision, id);
    }

    private void deleteRows(long first, long last) {
        cql.execute(
                "DELETE FROM losses.event USING TIMESTAMP " + Long.MAX_VALUE / 2 + PARTITION
                        + " AND sequence_nr >= ? AND sequence_nr <= ?",
                id,
                first,
                last);
    }
}
