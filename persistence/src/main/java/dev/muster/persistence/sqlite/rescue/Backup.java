package dev.muster.persistence.sqlite.rescue;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.function.Function;

/** Copies a journal that may be in use. */
public final class Backup {
    private Backup() {}

    /**
     * Makes a copy of what is stored at this moment. Writers do not wait for it, nor it for them.
     *
     * @return what the copy has
     * @throws IllegalArgumentException if there is nothing to copy, or no place for it; then nothing is made
     */
    static Inspection make(Path journal, Path copy) {
        return make(journal, copy, failed -> Inspection.unreadable(journal, failed));
    }

    /**
     * The same in a process that has the journal open. There only SQLite may open the file, also to explain a failure: whoever closes it gives up the locks of
     * the whole process.
     *
     * @return what the copy has, for people
     * @throws IllegalArgumentException if there is nothing to copy, or no place for it; then nothing is made
     */
    public static String ofServed(Path journal, Path copy) {
        return make(
                        journal,
                        copy,
                        failed -> new IllegalArgumentException(
                                "[" + journal + "] cannot be copied: " + failed.getMessage(), failed))
                .counts();
    }

    private static Inspection make(
            Path journal, Path copy, Function<SQLException, IllegalArgumentException> explained) {
        ReadOnly.requireContent(journal);
        try (NewFile file = new NewFile(copy, journal)) {
            vacuum(journal, file.partial());
            Inspection made = Inspection.of(file.partial());
            if (!made.faults().isEmpty()) {
                throw new IllegalArgumentException(
                        "[" + journal + "] is damaged (" + made.faults().get(0)
                                + "), so that it was not backed up; muster ctl journal rescue saves what can still be read");
            }
            if (made.isEmpty()) {
                throw new IllegalArgumentException(
                        "[" + journal + "] has no events, snapshots or states yet, so there is nothing to back up");
            }
            file.keep();
            return made;
        } catch (SQLException failed) {
            throw explained.apply(failed);
        } catch (IOException failed) {
            throw new IllegalArgumentException("[" + copy + "] cannot be written: " + failed.getMessage(), failed);
        }
    }

    /** SQLite's own backup begins anew with each commit of another process, and would not end on a busy file. */
    private static void vacuum(Path journal, Path copy) throws SQLException {
        try (Connection connection = ReadOnly.open(journal);
                Statement statement = connection.createStatement()) {
            Inspection.requireOurs(journal, statement);
            try (PreparedStatement vacuum = connection.prepareStatement("VACUUM INTO ?")) {
                vacuum.setString(1, copy.toString());
                vacuum.execute();
            }
        }
    }
}
