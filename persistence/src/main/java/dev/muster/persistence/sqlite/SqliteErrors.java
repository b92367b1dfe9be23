package dev.muster.persistence.sqlite;

import dev.muster.persistence.health.StoreFault;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.sql.SQLException;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/**
 * Classifies SQLite errors and turns them into messages for operators. Also checks the journal's path, because SQLite's
 * own errors for a bad path are vague.
 */
final class SqliteErrors {
    private static final int PRIMARY_CODE_MASK = 0xff;

    private SqliteErrors() {}

    static boolean isBusy(SQLException failure) {
        return primaryCodeOf(failure) == SQLiteErrorCode.SQLITE_BUSY.code
                || primaryCodeOf(failure) == SQLiteErrorCode.SQLITE_LOCKED.code;
    }

    /**
     * Returns whether the error is a constraint violation. It affects only one task, so the other tasks in the
     * transaction can continue.
     */
    static boolean isConstraintViolation(SQLException failure) {
        return primaryCodeOf(failure) == SQLiteErrorCode.SQLITE_CONSTRAINT.code;
    }

    static StoreFault.Kind faultKindOf(SQLException failure) {
        return switch (SQLiteErrorCode.getErrorCode(primaryCodeOf(failure))) {
            case SQLITE_BUSY, SQLITE_LOCKED -> StoreFault.Kind.LOCKED;
            case SQLITE_FULL -> StoreFault.Kind.FULL;
            case SQLITE_CORRUPT, SQLITE_NOTADB -> StoreFault.Kind.DAMAGED;
            default -> StoreFault.Kind.UNAVAILABLE;
        };
    }

    /** Wraps a SQLite error in an exception whose message names the file, the likely cause and the remedy. */
    static SQLException withExplanation(Path file, SQLException failure) {
        if (!(failure instanceof SQLiteException)) {
            return failure;
        }
        String message =
                "The journal file [" + file + "] " + describeCauseAndRemedy(file, primaryCodeOf(failure), failure);
        return new SQLException(message, failure.getSQLState(), failure.getErrorCode(), failure);
    }

    /**
     * Creates the directory and the file if they are missing. Gives specific errors where SQLite would report only
     * "unable to open".
     */
    static void validatePathAndCreateFile(Path file) throws SQLException {
        Path directory = file.getParent();
        if (directory == null || Files.isDirectory(file)) {
            throw new SQLException("The journal file [" + file + "] is a directory; name a file inside it.");
        }
        if (Files.exists(directory) && !Files.isDirectory(directory)) {
            throw new SQLException("The journal file [" + file + "] cannot be created because [" + directory
                    + "] is not a directory; choose another path.");
        }
        try {
            OwnerOnlyFiles.createDirectory(directory);
        } catch (IOException failure) {
            throw new SQLException(
                    "The journal file [" + file + "] cannot be created because its directory [" + directory
                            + "] cannot be created; check the path and its permissions.",
                    failure);
        }
        requireNoOrphanedWal(file);
        if (Files.exists(file) ? !Files.isWritable(file) : !Files.isWritable(directory)) {
            throw new SQLException("The journal file [" + file
                    + "] is not writable for this user; check the permissions of the file and its directory.");
        }
        try {
            OwnerOnlyFiles.createFile(file);
        } catch (IOException failure) {
            throw new SQLException(
                    "The journal file [" + file + "] cannot be created: " + failure.getMessage(), failure);
        }
    }

    /**
     * Rejects a write-ahead log that has content although its database is missing or empty. SQLite would delete that
     * log, and with it every write that was not yet checkpointed.
     */
    private static void requireNoOrphanedWal(Path file) throws SQLException {
        Path walFile = JournalFiles.walPathOf(file);
        if (sizeOf(walFile) > 0 && sizeOf(file) == 0) {
            throw new SQLException(
                    "The journal file [" + file + "] is missing or empty, but its write-ahead log [" + walFile
                            + "] still contains writes; restore the journal file, or move the log away to start empty.");
        }
    }

    /**
     * Returns the size of a file, or 0 if it is missing. That is not an error, because the last process to close the
     * database may delete the write-ahead log at any moment.
     */
    private static long sizeOf(Path file) throws SQLException {
        try {
            return Files.size(file);
        } catch (NoSuchFileException absent) {
            return 0;
        } catch (IOException failure) {
            throw new SQLException(
                    "The journal file [" + file + "] is not accessible; check its permissions.", failure);
        }
    }

    private static String describeCauseAndRemedy(Path file, int code, SQLException failure) {
        SQLiteErrorCode errorCode = SQLiteErrorCode.getErrorCode(code);
        return switch (errorCode) {
            case SQLITE_BUSY, SQLITE_LOCKED ->
                "is locked by " + WriteLockOwner.describeOwner(file).orElse("another process")
                        + "; writes resume when that process continues or exits.";
            case SQLITE_CORRUPT, SQLITE_NOTADB ->
                "is corrupt or not a SQLite database; stop all nodes, keep a copy of it and of its "
                        + "-wal file, and restore a backup or the output of \"muster ctl journal rescue\".";
            case SQLITE_READONLY, SQLITE_PERM, SQLITE_CANTOPEN ->
                "is not writable; check the permissions of the file, its -wal and -shm files and its " + "directory.";
            case SQLITE_FULL -> "cannot grow because the disk is full; free some space.";
            default -> "cannot be used (" + failure.getMessage() + ").";
        };
    }

    private static int primaryCodeOf(SQLException failure) {
        return failure.getErrorCode() & PRIMARY_CODE_MASK;
    }
}
