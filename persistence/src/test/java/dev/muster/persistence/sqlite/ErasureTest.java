package dev.muster.persistence.sqlite;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that deleted data does not remain in the database files. */
class ErasureTest {
    private static final String ID = "Person|1";
    private static final String OTHER = "Person|2";
    private static final String SECRET = "born in Rome";
    /** Varies the payload size: large payloads get overflow pages, and small ones share a page. */
    private static final List<Integer> REPEATS = List.of(1, 20, 1000, 3);

    @TempDir
    private Path folder;

    private Path file;
    private JournalConnection db;

    @BeforeEach
    void open() throws SQLException {
        file = folder.resolve("journal.db");
        db = JournalConnection.open(SqliteSettings.of(file));
    }

    @AfterEach
    void close() throws SQLException {
        db.close();
    }

    @Test
    void deleted_data_is_gone_from_the_file_and_its_wal_after_a_minute() throws Exception {
        WalCheckpointer checkpointer = new WalCheckpointer(file, 0);
        for (int round = 0; round < 50; round++) {
            write(ID, SECRET);
            write(OTHER, "unsaid");
            checkpointer.checkpointIfDue(db, 0);
        }
        db.query("PRAGMA wal_checkpoint(PASSIVE)").close();
        assertThat(bytes()).as("in the file and its log").allMatch(text -> text.contains(SECRET));

        db.update("UPDATE event SET payload = NULL WHERE entity = 1");
        db.update("DELETE FROM event WHERE entity = 1 AND ordinal % 2 = 0");
        db.update("DELETE FROM snapshot WHERE persistence_id = ?", ID);
        db.update("UPDATE state SET payload = NULL WHERE persistence_id = ?", ID);
        checkpointer.checkpointIfDue(db, WalCheckpointer.MAX_INTERVAL.toNanos() - 1);
        assertThat(bytes()).as("too early").anyMatch(text -> text.contains(SECRET));
        checkpointer.checkpointIfDue(db, WalCheckpointer.MAX_INTERVAL.toNanos());

        assertThat(bytes()).noneMatch(text -> text.contains(SECRET));
        assertThat(bytes().get(0)).contains("unsaid");
    }

    /**
     * Writes as entities do: events, a state that replaces the previous one, and a snapshot whose predecessors are then
     * deleted.
     */
    private void write(String id, String text) throws SQLException {
        long entity = id.equals(ID) ? 1 : 2;
        for (int repeats : REPEATS) {
            byte[] payload = text.repeat(repeats).getBytes(UTF_8);
            long ordinal = db.queryLong("SELECT coalesce(max(ordinal), 0) + 1 FROM event");
            db.update(
                    "INSERT INTO event VALUES (?, 0, ?, ?, 0, '', '', 1, '', ?, NULL, NULL, NULL)",
                    ordinal,
                    entity,
                    ordinal,
                    payload);
            db.update("INSERT OR REPLACE INTO state VALUES (?, 1, 1, 0, 1, '', ?)", id, payload);
            db.update("INSERT INTO snapshot VALUES (?, ?, 0, 1, '', ?, NULL, NULL, NULL)", id, ordinal, payload);
            db.update("DELETE FROM snapshot WHERE persistence_id = ? AND sequence_nr < ?", id, ordinal);
        }
    }

    private List<String> bytes() throws IOException {
        return List.of(
                new String(Files.readAllBytes(file), ISO_8859_1),
                new String(Files.readAllBytes(Path.of(file + "-wal")), ISO_8859_1));
    }
}
