package dev.muster.persistence.sqlite;

import static dev.muster.persistence.StoreWriter.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import dev.muster.persistence.ChangeLogContract;
import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.reading.StoreReader.IdSource;
import dev.muster.persistence.store.DatabaseStore;
import dev.muster.persistence.view.ChangeLog;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
class SqliteChangeLogTest extends ChangeLogContract {
    @TempDir
    static Path folder;

    @Override
    protected Config config() {
        return SqliteConfig.on(folder.resolve("journal.db"));
    }

    @Override
    protected Config configOfAnotherStore() {
        return SqliteConfig.on(folder.resolve("other.db"));
    }

    @Override
    protected DatabaseStore storeOf(ActorSystem system) {
        return SqliteStore.of(system);
    }

    @Test
    void reports_an_erasure_by_an_earlier_release() throws SQLException {
        write(IdSource.JOURNALS, id("a"));
        Follower follower = follow(IdSource.JOURNALS, begin(IdSource.JOURNALS));

        try (JournalConnection db = open()) {
            db.begin();
            EventTable.EventFence fence = EventTable.acquireFence(db, id("a"));
            EventTable.DeletionPlan plan = EventTable.planDeletion(db, id("a"), JournalGenerations.SPAN);
            EventTable.advanceSequenceNr(db, id("a"), fence, JournalGenerations.SPAN);
            EventTable.deleteBatchAndCheckIfDone(db, id("a"), fence.epoch(), plan);
            db.commit();
        }
        follower.awaitVersions(Map.of("a", JournalGenerations.SPAN));

        assertThat(follower.changes).singleElement().matches(ChangeLog.Change::isErasure);
    }

    @Test
    void leaves_no_triggers_or_ids_once_no_type_is_followed() throws SQLException {
        for (IdSource source : IdSource.values()) {
            begin(source);
            write(source, id("a"));
        }

        await(log.prune(Set.of()));

        try (JournalConnection db = open()) {
            assertThat(db.queryLong("SELECT count(*) FROM sqlite_master WHERE type = 'trigger'"))
                    .isZero();
            assertThat(db.queryLong("SELECT count(*) FROM change WHERE entity_id <> ''"))
                    .isZero();
            assertThat(db.queryLong("PRAGMA user_version")).isEqualTo(3);
        }
    }

    @Test
    void keeps_recording_a_type_while_others_come_and_go() {
        Follower follower = follow(IdSource.JOURNALS, begin(IdSource.JOURNALS));

        await(log.begin(type + "'); --", IdSource.JOURNALS));
        follower.awaitVersions(Map.of("a", write(IdSource.JOURNALS, id("a"))));
        await(log.prune(Set.of(type)));
        follower.awaitVersions(Map.of("b", write(IdSource.JOURNALS, id("b"))));

        assertThat(follower.versions()).containsOnlyKeys("a", "b");
    }

    @Test
    void changes_the_schema_only_when_the_followed_types_change() throws SQLException {
        begin(IdSource.JOURNALS);
        await(log.prune(Set.of(type)));
        try (JournalConnection db = open()) {
            long before = db.queryLong("PRAGMA schema_version");

            begin(IdSource.JOURNALS);
            await(log.prune(Set.of(type)));

            assertThat(db.queryLong("PRAGMA schema_version")).isEqualTo(before);
        }
    }

    @Test
    void rejects_an_offset_that_is_ahead_of_the_file() {
        String offset = begin(IdSource.STATES);

        assertRejected(IdSource.STATES, "999999" + offset.substring(offset.indexOf('@')));
    }

    private static JournalConnection open() throws SQLException {
        return JournalConnection.open(SqliteSettings.of(folder.resolve("journal.db")));
    }
}
