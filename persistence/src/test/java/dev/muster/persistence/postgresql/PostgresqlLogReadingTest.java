package dev.muster.persistence.postgresql;

import static dev.muster.persistence.postgresql.StoreClient.begin;
import static dev.muster.persistence.postgresql.StoreClient.eventually;
import static dev.muster.persistence.postgresql.StoreClient.failureOf;
import static dev.muster.persistence.postgresql.StoreClient.get;
import static dev.muster.persistence.postgresql.StoreClient.sql;
import static dev.muster.persistence.reading.JournalGenerations.SPAN;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.StoreWriter;
import dev.muster.persistence.health.StoreFault;
import dev.muster.persistence.health.StoreHealth;
import dev.muster.persistence.plugin.SliceStripe;
import dev.muster.persistence.postgresql.connection.PostgresqlSchema;
import dev.muster.persistence.reading.ConsumerLog;
import dev.muster.persistence.reading.ConsumerLog.Selection;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.SinkQueueWithCancel;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;

/** Tests what is particular to reading PostgreSQL's event log: its two schema versions and its faults. */
@Tag("real-time")
@Tag("slow")
class PostgresqlLogReadingTest {
    private final String url = TestPostgresql.server().createDatabase();
    private StoreClient node;

    @AfterEach
    void stop() {
        node.close();
    }

    @Test
    void a_reader_that_has_stopped_holds_up_nobody_and_gets_no_event_that_was_erased_meanwhile() {
        start(2);
        StoreWriter entity = entity("A|1");
        SinkQueueWithCancel<EntityEvent<Object>> slow = open(true, EventOffset.START);
        SinkQueueWithCancel<EntityEvent<Object>> fast = open(true, EventOffset.START);
        entity.write(5);
        take(slow, 1);
        take(fast, 5);

        entity.write(1200);
        assertThat(take(fast, 1200)).endsWith("1205");
        entity.erase();

        assertThat(take(fast, 1)).containsExactly("erased " + SPAN);
        assertThat(take(slow, 5)).containsExactly("2", "3", "4", "5", "erased " + SPAN);
    }

    @Test
    void selecting_erasures_on_schema_version_1_fails_with_the_command_that_upgrades_it() {
        start(1);

        Throwable failure = failureOf(open(true, EventOffset.START).pull());

        assertThat(failure).isInstanceOf(IllegalStateException.class).hasMessageContaining("muster ctl schema --apply");
    }

    @Test
    void an_erasure_from_before_the_upgrade_replaces_its_gap() {
        start(1);
        StoreWriter entity = entity("A|1");
        entity.write(2);
        entity.erase();
        entity.write(1);

        sql(url, PostgresqlSchema.upgradeScript("muster"));
        eventually().until(() -> node.store.database().isSchemaUpgraded());

        assertThat(take(open(true, EventOffset.START), 2)).containsExactly("erased " + SPAN, "" + (SPAN + 1));
        assertThat(take(open(false, EventOffset.START), 2)).containsExactly("gap 2", "" + (SPAN + 1));
    }

    @Test
    void an_erasure_arrives_once_and_survives_the_sweep() {
        start(2);
        StoreWriter entity = entity("A|1");
        entity.write(2);
        entity.erase();
        entity("A|2").write(1);
        assertThat(take(open(true, EventOffset.START), 2)).containsExactly("erased " + SPAN, "1");

        sweep();

        assertThat(take(open(true, EventOffset.START), 2)).containsExactly("erased " + SPAN, "1");
    }

    @Test
    void the_function_that_earlier_releases_call_returns_no_erasure() {
        start(2);
        StoreWriter entity = entity("A|1");
        entity.write(2);
        entity.erase();
        take(open(true, EventOffset.START), 1);

        String numbers = "SELECT sum(nr) FROM muster.read_log('A', 0, 0, 0, 0, 0, 1023, 1, 0, 500, 500000)";

        assertThat(sql(url, numbers + " WHERE id IS NOT NULL")).isEqualTo(2);
    }

    @Test
    void a_damaged_event_is_an_item_for_consumers_and_a_named_failure_for_other_readers() {
        start(2);
        entity("A|1").write(3);
        sql(url, "UPDATE muster.event SET body = substring(body FOR length(body) - 9) WHERE nr = 2");

        assertThat(take(open(false, EventOffset.START), 3)).containsExactly("1", "undecodable 2", "3");
        assertThat(get(node.read("A", EventOffset.START, 1))).hasSize(1);
        assertThat(failureOf(node.read("A", EventOffset.START, 3))).hasMessageContaining("[A|1#2]");
    }

    @Test
    void an_offset_stays_valid_after_its_row_was_swept() {
        start(2);
        StoreWriter entity = entity("A|1");
        writeAndNumber(entity("A|before"));
        EventOffset offset = writeAndNumber(entity);
        writeAndNumber(entity);

        entity.deleteTo(2);
        sweep();

        assertThat(sql(url, "SELECT count(*) FROM muster.log")).isEqualTo(2);
        assertThat(take(open(false, offset), 1)).containsExactly("gap 2");
    }

    @Test
    void an_offset_from_a_lost_part_of_the_log_is_rejected_after_the_row_at_its_position_was_swept() {
        start(2);
        EventOffset earlier = writeAndNumber(entity("Lost|1"));
        StoreWriter entity = entity("A|1");
        writeAndNumber(entity("A|unread"));
        EventOffset swept = writeAndNumber(entity);
        writeAndNumber(entity);
        entity.deleteTo(2);
        sweep();
        // The position was once assigned at a time before the unread event was stored, as if before a restore.
        EventOffset lost = new EventOffset(swept.text().replaceFirst("\\.\\d+@.*", "")
                + earlier.text().substring(earlier.text().lastIndexOf('.')));

        Throwable failure = failureOf(node.read("A", lost, 1));

        assertThat(failure).hasMessageContaining("ahead of the store");
    }

    /** The second statement leaves the locks of a node that has frozen while it numbered events. */
    @ParameterizedTest
    @ValueSource(
            strings = {"LOCK muster.log IN SHARE MODE", "SELECT FROM muster.log_cursor WHERE name = 'head' FOR UPDATE"})
    void a_stalled_log_is_a_fault_that_names_the_lock_holder_and_clears_by_itself(String lock) throws SQLException {
        node = new StoreClient(url, "timeout = 2s");
        StoreWriter entity = entity("A|1");
        SinkQueueWithCancel<EntityEvent<Object>> reader = open(false, EventOffset.START);
        StoreHealth health = StoreHealth.of(node.system);

        try (Connection holder = begin(url, lock)) {
            entity.write(1);

            eventually().until(() -> !health.faults().isEmpty());
            assertThat(health.faults()).extracting(StoreFault::kind).containsExactly(StoreFault.Kind.LOCKED);
            assertThat(health.faults().get(0).sentence())
                    .contains(
                            "is stalled",
                            "[" + holder.unwrap(PGConnection.class).getBackendPID() + "]");
            assertThat(log().stalledFor()).isGreaterThan(Duration.ofSeconds(2));
        }

        assertThat(take(reader, 1)).containsExactly("1");
        eventually().until(() -> health.faults().isEmpty());
        assertThat(log().stalledFor()).isZero();
    }

    private void start(int schemaVersion) {
        sql(url, schemaVersion == 1 ? PostgresqlSchema.script("muster") : PostgresqlSchema.completeScript("muster"));
        node = new StoreClient(url, "create-schema = off");
    }

    private ConsumerLog log() {
        return (ConsumerLog) EventLog.of(node.system);
    }

    private StoreWriter entity(String persistenceId) {
        return new StoreWriter(node.store, persistenceId);
    }

    private void sweep() {
        sql(url, "DO $$ BEGIN PERFORM muster.sweep_log(2000); END $$");
    }

    /** Writes one event, and returns its offset. */
    private EventOffset writeAndNumber(StoreWriter entity) {
        entity.write(1);
        return get(log().events(entity.id().substring(0, entity.id().indexOf('|')), Slices.ALL, EventOffset.START)
                        .filter(event -> event.key().equals(entity.id() + "#" + entity.lastSequenceNr()))
                        .runWith(Sink.head(), node.system))
                .offset();
    }

    private SinkQueueWithCancel<EntityEvent<Object>> open(boolean includesErasures, EventOffset after) {
        return log().follow(new Selection("A", Slices.ALL, SliceStripe.ALL, includesErasures), after)
                .runWith(Sink.<EntityEvent<Object>>queue().withAttributes(Attributes.inputBuffer(1, 1)), node.system);
    }

    private static List<String> take(SinkQueueWithCancel<EntityEvent<Object>> reader, int count) {
        List<String> items = new ArrayList<>();
        while (items.size() < count) {
            EntityEvent<Object> item = get(reader.pull()).orElseThrow();
            items.add(kindOf(item) + item.sequenceNr());
        }
        return items;
    }

    private static String kindOf(EntityEvent<Object> item) {
        if (item.isGap()) {
            return "gap ";
        }
        if (item.event() instanceof ConsumerLog.Undecodable) {
            return "undecodable ";
        }
        return item.event() == ConsumerLog.Erasure.INSTANCE ? "erased " : "";
    }
}
