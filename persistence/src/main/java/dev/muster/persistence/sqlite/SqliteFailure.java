package dev.muster.persistence.sqlite;

import dev.muster.persistence.StoreFault;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.sql.SQLException;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/** What SQLite's error codes mean to an operator. */
final class SqliteFailure {
    private static final int PRIMARY_CODE = 0xff;

    private SqliteFailure() {}

    static boolean isBusy(SQLException failed) {
        return code(failed) == SQLiteErrorCode.SQLITE_BUSY.code || code(failed) == SQLiteErrorCode.SQLITE_LOCKED.code;
    }

    /** Whether it lies in the work itself, as two events with one number do, so that other work of the same transaction may go on. */
    static boolean isOfWorkAlone(SQLException failed) {
        return code(failed) == SQLiteErrorCode.SQLITE_CONSTRAINT.code;
    }

    static StoreFault.Kind kind(SQLException failed) {
        return switch (SQLiteErrorCode.getErrorCode(code(failed))) {
            case SQLITE_BUSY, SQLITE_LOCKED -> StoreFault.Kind.LOCKED;
            case SQLITE_FULL -> StoreFault.Kind.FULL;
            case SQLITE_CORRUPT, SQLITE_NOTADB -> StoreFault.Kind.DAMAGED;
            default -> StoreFault.Kind.UNAVAILABLE;
        };
    }

    /** The same failure with a sentence that names the file, the likely cause and what to do. */
    static SQLException explained(Path file, SQLException failed) {
        if (!(failed instanceof SQLiteException)) {
            return failed;
        }
        String sentence = "The journal file [" + file + "] " + causeAndCure(file, code(failed), failed);
        return new SQLException(sentence, failed.getSQLState(), failed.getErrorCode(), failed);
    }

    /** Creates folder and file, and refuses what SQLite would only call "unable to open". */
    static void requirePlace(Path file) throws SQLException {
        Path folder = file.getParent();
        if (folder == null || Files.isDirectory(file)) {
            throw new SQLException("The journal file [" + file + "] is a directory; name a file inside it.");
        }
        if (Files.exists(folder) && !Files.isDirectory(folder)) {
            throw new SQLException("The journal file [" + file + "] cannot be created because [" + folder
                    + "] is not a directory; choose another path.");
        }
        try {
            OwnerOnly.createFolder(folder);
        } catch (IOException failed) {
            throw new SQLException(
                    "The journal file [" + file + "] cannot be created because its folder [" + folder
                            + "] cannot be; check the path and its permissions.",
                    failed);
        }
        requireNoOrphan(file);
        if (Files.exists(file) ? !Files.isWritable(file) : !Files.isWritable(folder)) {
            throw new SQLException("The journal file [" + file
                    + "] is not writable for this user; check the permissions of the file and its folder.");
        }
        try {
            OwnerOnly.createFile(file);
        } catch (IOException failed) {
            throw new SQLException("The journal file [" + file + "] cannot be created: " + failed.getMessage(), failed);
        }
    }

    /** SQLite would delete a log whose file is gone or emptied, and with it all that was not yet copied into the file. */
    private static void requireNoOrphan(Path file) throws SQLException {
        Path log = JournalFiles.logOf(file);
        if (sizeOf(log) > 0 && sizeOf(file) == 0) {
            throw new SQLException("The journal file [" + file + "] is missing or empty, but [" + log
                    + "] still has writes of it; restore the file beside it, or move that one away to begin anew.");
        }
    }

    /** Another process may delete its log at any moment, as the last one that closes it does. */
    private static long sizeOf(Path file) throws SQLException {
        try {
            return Files.size(file);
        } catch (NoSuchFileException absent) {
            return 0;
        } catch (IOException failed) {
            throw new SQLException(
                    "The journal file [" + file + "] cannot be looked at; check its permissions.", failed);
        }
    }

    private static String causeAndCure(Path file, int code, SQLException failed) {
        SQLiteErrorCode known = SQLiteErrorCode.getErrorCode(code);
        return switch (known) {
            case SQLITE_BUSY, SQLITE_LOCKED ->
                "is locked by " + LockHolder.of(file).orElse("another process")
                        + "; it is used again when that process goes on or ends.";
            case SQLITE_CORRUPT, SQLITE_NOTADB ->
                "is corrupt or not a SQLite database; stop all nodes, keep a copy of it and of its -wal file,"
                        + " and restore a backup or what \"muster ctl journal rescue\" saves.";
            case SQLITE_READONLY, SQLITE_PERM, SQLITE_CANTOPEN ->
                "is not writable;" + " check the permissions of the file, its -wal and -shm files and its folder.";
            case SQLITE_FULL -> "cannot grow because the disk is full; free some space.";
            default -> "cannot be used (" + failed.getMessage() + ").";
        };
    }

    private static int code(SQLException failed) {
        return failed.getErrorCode() & PRIMARY_CODE;
    }
}
