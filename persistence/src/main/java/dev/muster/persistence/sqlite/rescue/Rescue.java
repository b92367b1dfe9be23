package dev.muster.persistence.sqlite.rescue;

import dev.muster.persistence.sqlite.Connections;
import dev.muster.persistence.sqlite.JournalFiles;
import dev.muster.persistence.sqlite.SqliteSettings;
import dev.muster.persistence.sqlite.Statements;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteConfig;

/**
 * Copies every row that can still be read from a damaged journal into a new one. It looks at each page by itself, so that what stands behind a
 * damaged page is found, too; and where a row is gone, at the indexes, which have its key.
 *
 * @param saved what the new journal has
 * @param losses what it lacks
 */
record Rescue(Inspection saved, Losses losses) {
    private static final int VERSION_AT = 60;
    private static final int APPLICATION_ID_AT = 68;

    /**
     * Makes the new journal. The damaged one is not changed, and may be in use.
     *
     * @throws IllegalArgumentException if there is nothing to save, or no place for it; then nothing is made
     */
    static Rescue run(Path damaged, Path fresh) {
        ReadOnly.requireContent(damaged);
        Losses losses = new Losses();
        try (NewFile file = new NewFile(fresh, damaged);
                Connection held = hold(damaged);
                PageFile pages = PageFile.open(damaged)) {
            requireOurs(damaged, pages);
            copy(pages, file.partial(), losses);
            Inspection saved = Inspection.of(file.partial());
            if (saved.isEmpty()) {
                throw new IllegalArgumentException("nothing of a journal can be read in [" + damaged + "]"
                        + (held == null ? "" : ", though SQLite opens it") + "; nothing was written");
            }
            if (!saved.faults().isEmpty()) {
                throw new AssertionError("the rescued journal has faults: " + saved.faults());
            }
            file.keep();
            return new Rescue(saved, losses);
        } catch (IOException | SQLException failed) {
            throw new IllegalArgumentException(
                    "[" + damaged + "] could not be rescued into [" + fresh + "]: " + failed.getMessage(), failed);
        }
    }

    /**
     * While somebody reads, SQLite leaves what the log has in its place, and so what is read page by page is of one moment. Nobody writes to a
     * file that has no log, or that SQLite cannot open.
     */
    private static @Nullable Connection hold(Path damaged) throws SQLException {
        if (Files.notExists(JournalFiles.logOf(damaged))) {
            return null;
        }
        Connection reading = ReadOnly.open(damaged);
        try {
            Statement statement = reading.createStatement();
            statement.execute("BEGIN");
            statement.executeQuery("SELECT count(*) FROM sqlite_master").close();
            return reading;
        } catch (SQLException unreadable) {
            reading.close();
            return null;
        }
    }

    /** Where the beginning is damaged, what is found behind it tells. */
    private static void requireOurs(Path damaged, PageFile pages) {
        ByteBuffer header = pages.page(1);
        if (header != null && Inspection.isSqlite(header)) {
            Inspection.requireOurs(damaged, header.getInt(APPLICATION_ID_AT), header.getInt(VERSION_AT));
        }
    }

    private static void copy(PageFile pages, Path fresh, Losses losses) throws SQLException {
        Statements.open(SqliteSettings.of(fresh)).close();
        try (Connection journal = Connections.open(fresh, new SQLiteConfig());
                Statement statement = journal.createStatement()) {
            statement.execute("PRAGMA synchronous = OFF"); // it gets its name once it is on the disk
            for (String table : Chains.HELP) {
                statement.execute(table);
            }
            journal.setAutoCommit(false);
            copy(pages, new RowCopy(journal), losses);
            Chains.mend(journal, losses);
            journal.commit();
        }
    }

    private static void copy(PageFile pages, RowCopy rows, Losses losses) throws SQLException {
        PageCells cells = new PageCells(pages);
        for (int page = 1; page <= pages.pages(); page++) {
            if (!pages.isFree(page)) {
                cells.read(page, rows);
            }
        }
        int lost = 0;
        for (int page = 1; page <= pages.pages(); page++) {
            lost += pages.isFree(page) || pages.isForLocks(page) || cells.isUsed(page) ? 0 : 1;
        }
        if (lost > 0) {
            losses.add("what was on " + lost + " of " + pages.pages() + " pages, as far as it is not named here");
        }
        for (int page : pages.takeStranded()) {
            cells.read(page, rows);
        }
    }
}
