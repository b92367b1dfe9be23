package dev.muster.persistence.sqlite.rescue;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/**
 * The result of an integrity check of a journal file, with counts of its contents. The check is read-only, and the file
 * may be in use.
 *
 * @param entities the number of entities that have events
 * @param events the number of events that are not deleted
 * @param snapshots the number of snapshots
 * @param states the number of durable states
 * @param sequenceGaps the number of events whose predecessor is missing, because it was rejected or could not be
 *     rescued
 * @param faults the first few integrity errors, or empty if the file is intact. If there are any, all counts are 0
 */
record JournalInspection(
        long entities, long events, long snapshots, long states, long sequenceGaps, List<String> faults) {
    private static final int HEADER_BYTES = 100;
    private static final String MAGIC = "SQLite format 3\0";
    private static final long APPLICATION_ID = 0x4d757374;
    static final int CURRENT_VERSION = 3;
    private static final int MAX_FAULTS = 5;

    private static final String COUNT_BROKEN_LINKS = """
            SELECT (SELECT count(*) FROM event WHERE previous > 0
                    AND NOT EXISTS (SELECT 1 FROM event AS former WHERE former.ordinal = event.previous))
                + (SELECT count(*) FROM entity WHERE last_ordinal > 0
                    AND NOT EXISTS (SELECT 1 FROM event WHERE ordinal = last_ordinal))""";

    private static final String COUNT_SEQUENCE_GAPS = """
            SELECT count(*) FROM event LEFT JOIN event AS former ON former.ordinal = event.previous
            WHERE event.payload IS NOT NULL AND event.sequence_nr > coalesce(former.sequence_nr, 0) + 1""";

    /**
     * Reads and checks the whole file.
     *
     * @throws IllegalArgumentException if it is not a journal or is unreadable; the message gives the cause and the
     *     remedy
     */
    static JournalInspection inspect(Path file) {
        ReadOnlyAccess.requireNonEmptyFile(file);
        try (Connection connection = ReadOnlyAccess.open(file);
                Statement statement = connection.createStatement()) {
            statement.execute("BEGIN");
            requireCompatible(file, statement);
            List<String> faults = findIntegrityErrors(statement);
            if (!faults.isEmpty()) {
                return new JournalInspection(0, 0, 0, 0, 0, faults);
            }
            return new JournalInspection(
                    queryLong(statement, "SELECT count(*) FROM entity WHERE last_ordinal > 0"),
                    queryLong(statement, "SELECT count(*) FROM event WHERE payload IS NOT NULL"),
                    queryLong(statement, "SELECT count(*) FROM snapshot"),
                    queryLong(statement, "SELECT count(*) FROM state WHERE payload IS NOT NULL"),
                    queryLong(statement, COUNT_SEQUENCE_GAPS),
                    faults);
        } catch (SQLException failed) {
            throw unreadableException(file, failed);
        }
    }

    boolean isEmpty() {
        return events == 0 && snapshots == 0 && states == 0;
    }

    /** Returns the counts as a human-readable phrase. */
    String describeCounts() {
        return events + " events of " + entities + " entities, " + snapshots + " snapshots, " + states + " states";
    }

    /**
     * Checks the header fields, and rejects a file of another application or of an unsupported version.
     *
     * @throws IllegalArgumentException if the file is not compatible; the message gives the cause and the remedy
     */
    static void requireCompatible(Path file, long applicationId, long version) {
        if (applicationId != APPLICATION_ID) {
            throw new IllegalArgumentException(
                    "[" + file + "] is a SQLite database of another application, not a journal");
        }
        if (version != CURRENT_VERSION) {
            throw new IllegalArgumentException("[" + file + "] has format version " + version
                    + ", but this release reads only " + CURRENT_VERSION + "; "
                    + (version > CURRENT_VERSION
                            ? "use the release that wrote it or a later one"
                            : "start a node on it once to upgrade it"));
        }
    }

    static void requireCompatible(Path file, Statement statement) throws SQLException {
        requireCompatible(
                file, queryLong(statement, "PRAGMA application_id"), queryLong(statement, "PRAGMA user_version"));
    }

    static IllegalArgumentException unreadableException(Path file, SQLException failed) {
        return new IllegalArgumentException(
                "[" + file + "] " + describeWhyUnreadable(file, failed)
                        + "; muster ctl journal rescue saves what can still be read",
                failed);
    }

    /** Diagnoses the file from its header, because SQLite itself reports only that it is malformed. */
    private static String describeWhyUnreadable(Path file, SQLException failed) {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            ByteBuffer header = WalFrames.readBytes(channel, 0, HEADER_BYTES);
            if (!isSqliteHeader(header)) {
                return "is not a SQLite database, or its header is damaged";
            }
            long declaredBytes = (header.getShort(16) & 0xffffL) * header.getInt(28);
            return declaredBytes > channel.size()
                    ? "is truncated: it has " + channel.size() + " of " + declaredBytes + " bytes"
                    : "cannot be read (" + failed.getMessage() + ")";
        } catch (IOException unreadable) {
            return "cannot be read (" + unreadable.getMessage() + ")";
        }
    }

    static boolean isSqliteHeader(ByteBuffer header) {
        return header.limit() >= HEADER_BYTES
                && US_ASCII.decode(header.slice(0, MAGIC.length())).toString().equals(MAGIC);
    }

    private static List<String> findIntegrityErrors(Statement statement) throws SQLException {
        List<String> faults = new ArrayList<>();
        try (ResultSet rows = statement.executeQuery("PRAGMA integrity_check(" + MAX_FAULTS + ")")) {
            while (rows.next()) {
                faults.add(rows.getString(1));
            }
        } catch (SQLException damaged) {
            // If faults were already collected, the exception can be ignored: they include the damaged page that
            // aborted the check.
            if (faults.isEmpty()) {
                throw damaged;
            }
        }
        faults.remove("ok");
        long brokenLinks = faults.isEmpty() ? queryLong(statement, COUNT_BROKEN_LINKS) : 0;
        if (brokenLinks > 0) {
            faults.add(brokenLinks + " events are missing that other rows refer to");
        }
        return List.copyOf(faults);
    }

    private static long queryLong(Statement statement, String sql) throws SQLException {
        try (ResultSet row = statement.executeQuery(sql)) {
            return row.next() ? row.getLong(1) : 0;
        }
    }
}
