package dev.muster.persistence.sqlite.rescue;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.function.Function;

/** Copies a journal that may be in use. */
public final class JournalBackup {
    private JournalBackup() {}

    /**
     * Makes a copy of what is stored at this moment. Writers do not wait for it, nor it for them.
     *
     * @return what the copy has
     * @throws IllegalArgumentException if there is nothing to copy, or no place for it; then nothing is made
     */
    static JournalInspection create(Path journal, Path copy) {
        return create(journal, copy, failed -> JournalInspection.unreadableException(journal, failed));
    }

    /**
     * The same in a process that has the journal open. There only SQLite may open the file, also to explain a failure: whoever closes it gives up the locks of
     * the whole process.
     *
     * @return what the copy has, for people
     * @throws IllegalArgumentException if there is nothing to copy, or no place for it; then nothing is made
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
            file.commit();
            return inspection;
        } catch (SQLException failed) {
            throw explainFailure.apply(failed);
        } catch (IOException failed) {
            throw new IllegalArgumentException("[" + copy + "] cannot be written: " + failed.getMessage(), failed);
        }
    }

    /** SQLite's own backup begins anew with each commit of another process, and would not end on a busy file. */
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
}
