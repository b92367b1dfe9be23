package dev.muster.persistence.sqlite.rescue;

import dev.muster.persistence.sqlite.ChangeTable;
import dev.muster.persistence.sqlite.SqliteConnections;
import dev.muster.persistence.sqlite.SqliteRestores;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.function.Function;
import org.sqlite.SQLiteConfig;

/** Creates a verified, consistent backup of a journal that may be in use. */
public final class JournalBackup {
    private JournalBackup() {}

    /**
     * Copies a point-in-time view of the journal. The backup and the writers do not block each other.
     *
     * @return the inspection of the copy
     * @throws IllegalArgumentException if the journal is empty or damaged, or the copy cannot be written; no file is
     *     created in that case
     */
    static JournalInspection create(Path journal, Path copy) {
        return create(journal, copy, failed -> JournalInspection.unreadableException(journal, failed));
    }

    /**
     * Creates a backup from within a process that has the journal open. In such a process only SQLite may open the
     * file, even to diagnose a failure, because closing any descriptor of a file releases all POSIX locks that the
     * process holds on it.
     *
     * @return a human-readable summary of the copy's contents
     * @throws IllegalArgumentException if the journal is empty or damaged, or the copy cannot be written; no file is
     *     created in that case
     */
    public static String createFromRunningNode(Path journal, Path copy) {
        return create(
                        journal,
                        copy,
                        failed -> new IllegalArgumentException(
                                "[" + journal + "] cannot be copied: " + failed.getMessage(), failed))
                .describeCounts();
    }

    private static JournalInspection create(
            Path journal, Path copy, Function<SQLException, IllegalArgumentException> explainFailure) {
        ReadOnlyAccess.requireNonEmptyFile(journal);
        try (StagedFile file = new StagedFile(copy, journal)) {
            vacuumInto(journal, file.tempPath());
            JournalInspection inspection = JournalInspection.inspect(file.tempPath());
            if (!inspection.faults().isEmpty()) {
                throw new IllegalArgumentException(
                        "[" + journal + "] is damaged (" + inspection.faults().get(0)
                                + ") and was not backed up; muster ctl journal rescue saves what can still be read");
            }
            if (inspection.isEmpty()) {
                throw new IllegalArgumentException(
                        "[" + journal + "] has no events, snapshots or states yet, so there is nothing to back up");
            }
            markAsBackup(file.tempPath());
            file.commit();
            return inspection;
        } catch (SQLException failed) {
            throw explainFailure.apply(failed);
        } catch (IOException failed) {
            throw new IllegalArgumentException("[" + copy + "] cannot be written: " + failed.getMessage(), failed);
        }
    }

    /**
     * Copies the journal with VACUUM INTO. SQLite's backup API restarts after every commit of another process, and
     * would never finish on a busy file.
     */
    private static void vacuumInto(Path journal, Path copy) throws SQLException {
        try (Connection connection = ReadOnlyAccess.open(journal);
                Statement statement = connection.createStatement()) {
            JournalInspection.requireCompatible(journal, statement);
            try (PreparedStatement vacuum = connection.prepareStatement("VACUUM INTO ?")) {
                vacuum.setString(1, copy.toString());
                vacuum.execute();
            }
        }
    }

    /** Also drops the changes that views follow, because views are rebuilt after a restore. */
    private static void markAsBackup(Path copy) throws SQLException {
        try (Connection connection = SqliteConnections.open(copy, new SQLiteConfig());
                Statement statement = connection.createStatement()) {
            ChangeTable.drop(statement);
            SqliteRestores.markAsBackup(statement);
        }
    }
}
