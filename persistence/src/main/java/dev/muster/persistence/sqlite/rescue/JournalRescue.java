package dev.muster.persistence.sqlite.rescue;

import dev.muster.persistence.sqlite.JournalConnection;
import dev.muster.persistence.sqlite.JournalFiles;
import dev.muster.persistence.sqlite.SqliteConnections;
import dev.muster.persistence.sqlite.SqliteRestores;
import dev.muster.persistence.sqlite.SqliteSettings;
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
 * Copies every readable row of a damaged journal into a new one. It reads each page independently, so it also finds
 * rows that are reachable only through a damaged page. If a row is lost, its persistence id is recovered from SQLite's
 * indexes where possible.
 *
 * @param saved the contents of the new journal
 * @param losses the data that could not be rescued
 */
record JournalRescue(JournalInspection saved, RescueLosses losses) {
    private static final int VERSION_OFFSET = 60;
    private static final int APPLICATION_ID_OFFSET = 68;

    /**
     * Creates the new journal. The damaged one is not modified and may be in use.
     *
     * @throws IllegalArgumentException if nothing can be rescued or the target cannot be written; no file is created in
     *     that case
     */
    static JournalRescue run(Path damaged, Path target) {
        ReadOnlyAccess.requireNonEmptyFile(damaged);
        RescueLosses losses = new RescueLosses();
        try (StagedFile file = new StagedFile(target, damaged);
                Connection readTransaction = beginReadTransaction(damaged);
                RawPageFile pages = RawPageFile.open(damaged)) {
            requireCompatible(damaged, pages);
            buildJournal(pages, file.tempPath(), losses);
            JournalInspection saved = JournalInspection.inspect(file.tempPath());
            if (saved.isEmpty()) {
                throw new IllegalArgumentException("no journal data can be read in [" + damaged + "]"
                        + (readTransaction == null ? "" : ", though SQLite opens it") + "; nothing was written");
            }
            if (!saved.faults().isEmpty()) {
                throw new AssertionError("the rescued journal has faults: " + saved.faults());
            }
            file.commit();
            return new JournalRescue(saved, losses);
        } catch (IOException | SQLException failed) {
            throw new IllegalArgumentException(
                    "[" + damaged + "] could not be rescued into [" + target + "]: " + failed.getMessage(), failed);
        }
    }

    /**
     * Opens a read transaction, which stops SQLite from overwriting the write-ahead log, so that the raw page reads see
     * one consistent state. Returns null if the file has no log or SQLite cannot open it, in which case there can be no
     * writer.
     */
    private static @Nullable Connection beginReadTransaction(Path damaged) throws SQLException {
        if (Files.notExists(JournalFiles.walPathOf(damaged))) {
            return null;
        }
        Connection connection = ReadOnlyAccess.open(damaged);
        try {
            Statement statement = connection.createStatement();
            statement.execute("BEGIN");
            statement.executeQuery("SELECT count(*) FROM sqlite_master").close();
            return connection;
        } catch (SQLException unreadable) {
            connection.close();
            return null;
        }
    }

    /**
     * Rejects a file whose header shows another application or an unsupported schema version. Skips the check if the
     * header is damaged; the rows found in the file then determine whether it is a journal.
     */
    private static void requireCompatible(Path damaged, RawPageFile pages) {
        ByteBuffer header = pages.readPage(1);
        if (header != null && JournalInspection.isSqliteHeader(header)) {
            JournalInspection.requireCompatible(
                    damaged, header.getInt(APPLICATION_ID_OFFSET), header.getInt(VERSION_OFFSET));
        }
    }

    private static void buildJournal(RawPageFile pages, Path target, RescueLosses losses) throws SQLException {
        JournalConnection.open(SqliteSettings.of(target)).close();
        try (Connection journal = SqliteConnections.open(target, new SQLiteConfig());
                Statement statement = journal.createStatement()) {
            // Turning off SQLite's fsync is safe here, because the new file is synced before it gets its final name.
            statement.execute("PRAGMA synchronous = OFF");
            for (String table : EventChainRepair.TEMP_TABLES) {
                statement.execute(table);
            }
            journal.setAutoCommit(false);
            copyRows(pages, new RowCopier(journal), losses);
            EventChainRepair.repairAll(journal, losses);
            SqliteRestores.markAsBackup(statement);
            journal.commit();
        }
    }

    private static void copyRows(RawPageFile pages, RowCopier copier, RescueLosses losses) throws SQLException {
        PageRecordReader reader = new PageRecordReader(pages);
        for (int page = 1; page <= pages.pageCount(); page++) {
            if (!pages.isOnFreelist(page)) {
                reader.readPage(page, copier);
            }
        }
        int lostPages = 0;
        for (int page = 1; page <= pages.pageCount(); page++) {
            lostPages +=
                    pages.isOnFreelist(page) || pages.isLockBytePage(page) || reader.wasReadSuccessfully(page) ? 0 : 1;
        }
        if (lostPages > 0) {
            losses.add("any other data on " + lostPages + " of " + pages.pageCount() + " pages, which are unreadable");
        }
        for (int page : pages.includeWalFramesAfterDamage()) {
            reader.readPage(page, copier);
        }
    }
}
