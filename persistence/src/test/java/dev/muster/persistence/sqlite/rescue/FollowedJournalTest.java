package dev.muster.persistence.sqlite.rescue;

import static dev.muster.persistence.StoreWriter.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.PluginFixture;
import dev.muster.persistence.StoreWriter;
import dev.muster.persistence.reading.StoreReader.IdSource;
import dev.muster.persistence.sqlite.SqliteConfig;
import dev.muster.persistence.sqlite.SqliteStore;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the tools on a journal whose types have views. */
@Tag("extended")
class FollowedJournalTest {
    private static final JournalInspection CONTENTS = new JournalInspection(1, 2, 0, 1, 0, List.of());

    @TempDir
    static Path folder;

    private static Path journal;

    @BeforeAll
    static void writeJournal() {
        journal = folder.resolve("journal.db");
        ActorSystem system = PluginFixture.start(SqliteConfig.on(journal));
        try {
            SqliteStore store = SqliteStore.of(system);
            await(store.changeLog().begin("Cart", IdSource.JOURNALS));
            await(store.changeLog().begin("Flag", IdSource.STATES));
            new StoreWriter(store, "Cart|1").write(2);
            await(store.writeState("Flag|1", await(store.acquireState("Flag|1")).fence(), 1, "on"));
        } finally {
            PluginFixture.stop(system);
        }
    }

    @Test
    void a_backup_has_the_data_without_the_changes() throws SQLException {
        Path copy = folder.resolve("backup.db");

        JournalBackup.create(journal, copy);

        assertThat(JournalInspection.inspect(copy)).isEqualTo(CONTENTS);
        assertThat(changeObjectsOf(copy)).isEmpty();
        assertThat(changeObjectsOf(journal)).isNotEmpty();
    }

    @Test
    void a_rescue_takes_no_change_for_data() throws SQLException {
        Path saved = folder.resolve("saved.db");

        JournalRescue rescue = JournalRescue.run(journal, saved);

        assertThat(rescue.losses().isEmpty()).as("%s", rescue.losses()).isTrue();
        assertThat(rescue.saved()).isEqualTo(CONTENTS);
        assertThat(changeObjectsOf(saved)).isEmpty();
        for (String query : List.of("SELECT identity FROM store", "SELECT persistence_id FROM entity")) {
            assertThat(SampleJournal.texts(saved, query)).isEqualTo(SampleJournal.texts(journal, query));
        }
    }

    private static List<String> changeObjectsOf(Path file) throws SQLException {
        return SampleJournal.texts(
                file, "SELECT name FROM sqlite_master WHERE name LIKE 'change%' OR name = 'followed_type'");
    }
}
