package dev.muster.persistence.sqlite;

import static dev.muster.persistence.EnvelopeStubSerializer.Entry.BOOKKEEPING;
import static dev.muster.persistence.EnvelopeStubSerializer.Entry.EVENT;
import static dev.muster.persistence.StoreWriter.await;
import static dev.muster.persistence.reading.JournalGenerations.SPAN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.muster.membership.store.Snapshot;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.PluginFixture;
import dev.muster.persistence.Slices;
import dev.muster.persistence.StoreWriter;
import dev.muster.persistence.plugin.SliceStripe;
import dev.muster.persistence.reading.ConsumerLog;
import dev.muster.persistence.reading.ConsumerLog.Selection;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.persistence.sqlite.EventTable.EventFence;
import dev.muster.persistence.store.Erasures;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests erasures that stopped after their first transaction, and those that earlier releases have made. */
@Tag("real-time")
@Tag("slow")
class InterruptedErasureTest {
    private static final String ID = "Person|1";
    private static final EventFence FIRST_FENCE = new EventFence(1, 0);
    private static final int MANY = 3500;

    @TempDir
    private Path folder;

    private ActorSystem system;
    private SqliteStore store;
    private OpenJournalFile file;
    private StoreWriter entity;

    @BeforeEach
    void start() {
        system = PluginFixture.start(SqliteConfig.on(folder.resolve("journal.db")));
        store = SqliteStore.of(system);
        file = OpenJournalFile.open(system);
        entity = new StoreWriter(store, ID);
    }

    @AfterEach
    void stop() {
        file.close();
        PluginFixture.stop(system);
    }

    @Test
    void it_is_listed_until_it_is_finished_beside_the_next_generation() {
        entity.write(MANY);
        beginErasure();
        entity.recover();
        entity.write(2);
        List<Erasures.Unfinished> listed = await(store.erasures().listUnfinished(10));

        await(store.erasures().finish(listed.get(0)));

        assertThat(listed)
                .extracting(Erasures.Unfinished::persistenceId, Erasures.Unfinished::endSequenceNr)
                .containsExactly(tuple(ID, SPAN));
        assertThat(await(store.erasures().listUnfinished(10))).isEmpty();
        assertThat(count("event WHERE payload IS NOT NULL")).isEqualTo(2);
    }

    @Test
    void it_is_finished_after_an_interrupted_deletion_has_removed_its_tombstone() {
        entity.write(MANY);
        beginErasure();
        entity.recover();
        entity.write(2);
        await(file.write(db -> EventTable.removeBatchAndCheckIfDone(db, EventTable.planDeletion(db, ID, SPAN + 1))));

        await(store.erasures().finish(await(store.erasures().listUnfinished(10)).get(0)));

        assertThat(count("event WHERE payload IS NOT NULL")).isEqualTo(1);
    }

    @Test
    void its_remaining_entries_are_hidden_from_the_log() {
        entity.write(MANY);

        beginErasure();

        assertThat(count("event WHERE payload IS NOT NULL")).isPositive();
        assertThat(log(false)).containsExactly("gap " + SPAN);
        assertThat(log(true)).containsExactly("erasure " + SPAN);
    }

    @Test
    void it_covers_a_write_that_commits_after_its_plan_was_made() {
        entity.write(2);
        EventTable.DeletionPlan plan = await(file.read(db -> EventTable.planDeletion(db, ID, SPAN)));
        entity.write(2);

        await(file.write(db -> SqliteErasures.beginAndCheckIfDone(db, ID, FIRST_FENCE, SPAN, plan)));

        assertThat(count("event WHERE payload IS NOT NULL")).isZero();
    }

    @Test
    void a_reader_that_starts_at_a_time_gets_the_erasures_since_then() {
        entity.write(1);
        await(file.write(db -> db.update("UPDATE event SET timestamp = 1000")));
        entity.erase();

        try (StoreReader reader = store.openReader()) {
            EventOffset offset = reader.offsetAt(Instant.ofEpochMilli(2000));

            assertThat(EventLogQueries.SqliteOffset.parse(offset).ordinal()).isEqualTo(1);
        }
    }

    @Test
    void a_sweep_removes_the_entries_and_snapshots_that_an_earlier_release_has_left() {
        entity.write(MANY);
        saveSnapshot(ID, 10, EVENT);
        saveSnapshot("Person#2|1", 10, EVENT);
        beginErasureAsEarlierRelease();
        entity.recover();
        entity.write(1);
        saveSnapshot(ID, SPAN + 1, EVENT);

        assertThat(sweep()).isOne();

        assertThat(count("event WHERE payload IS NOT NULL")).isOne();
        assertThat(count("snapshot")).isOne();
        assertThat(sweep()).isZero();
    }

    @Test
    void a_sweep_reaches_every_entity_in_steps() {
        await(file.write(db -> db.update("""
                WITH RECURSIVE number (n) AS (SELECT 2 UNION ALL SELECT n + 1 FROM number WHERE n < 6000)
                INSERT INTO entity SELECT n, 'Other|' || n, 0, 1, 0, iif(n < 250, ?, 0) FROM number""", SPAN)));
        StoreWriter last = new StoreWriter(store, "Person|last");
        last.write(1);
        last.erase();
        await(file.write(db -> db.update("DELETE FROM erasure")));
        saveSnapshot(last.id(), 1, EVENT);

        assertThat(sweep()).isOne();

        assertThat(count("snapshot")).isZero();
    }

    @Test
    void a_sweep_keeps_all_snapshots_of_a_persistent_actor_that_is_no_entity() {
        entity.skipTo(SPAN - 2);
        entity.write(2);
        saveSnapshot(ID, SPAN - 1, "state");
        entity.deleteTo(SPAN);

        assertThat(sweep()).isZero();

        assertThat(count("snapshot")).isOne();
    }

    @Test
    void an_erasure_by_an_earlier_release_takes_the_place_of_its_gap() {
        entity.append(EVENT, BOOKKEEPING);

        beginErasureAsEarlierRelease();
        entity.recover();
        entity.write(1);

        assertThat(log(true).stream().distinct()).containsExactly("erasure " + SPAN, "event " + (SPAN + 1));
        assertThat(log(false)).containsExactly("gap 1", "event " + (SPAN + 1));
    }

    @Test
    void a_file_of_an_earlier_release_gets_the_table_when_it_is_opened() throws SQLException {
        SqliteSettings earlier = SqliteSettings.of(folder.resolve("earlier.db"));
        try (JournalConnection db = JournalConnection.open(earlier)) {
            db.execute("DROP TABLE erasure");
        }

        try (JournalConnection db = JournalConnection.open(earlier)) {
            assertThat(ErasureTable.listUnfinished(db, 10)).isEmpty();
        }
    }

    private void beginErasure() {
        await(file.write(db ->
                SqliteErasures.beginAndCheckIfDone(db, ID, FIRST_FENCE, SPAN, EventTable.planDeletion(db, ID, SPAN))));
    }

    private void beginErasureAsEarlierRelease() {
        await(file.write(db -> {
            EventTable.advanceSequenceNr(db, ID, FIRST_FENCE, SPAN);
            return EventTable.removeBatchAndCheckIfDone(db, EventTable.planDeletion(db, ID, SPAN));
        }));
    }

    private void saveSnapshot(String snapshotId, long sequenceNr, Object state) {
        await(store.saveSnapshot(new Snapshot(snapshotId, sequenceNr, 0, state, null)));
    }

    /** Runs a whole sweep, and returns the number of entities that it has cleaned. */
    private int sweep() {
        int cleaned = 0;
        Optional<String> next = Optional.empty();
        do {
            Erasures.SweepStep step = await(store.erasures().sweep(next));
            cleaned += step.cleaned();
            next = step.next();
        } while (next.isPresent());
        return cleaned;
    }

    private long count(String rows) {
        return await(file.read(db -> db.queryLong("SELECT count(*) FROM " + rows)));
    }

    private List<String> log(boolean includesErasures) {
        Selection selection = new Selection("Person", Slices.ALL, SliceStripe.ALL, includesErasures);
        return await(file.read(db -> EventLogQueries.readPageAfter(db, payload -> payload.bytes(), selection, 0)))
                .events()
                .stream()
                .map(item -> kindOf(item) + " " + item.sequenceNr())
                .toList();
    }

    private static String kindOf(EntityEvent<Object> item) {
        if (item.isGap()) {
            return "gap";
        }
        return item.event() == ConsumerLog.Erasure.INSTANCE ? "erasure" : "event";
    }
}
