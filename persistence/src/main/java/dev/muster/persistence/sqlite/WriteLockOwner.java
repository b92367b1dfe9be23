package dev.muster.persistence.sqlite;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Identifies the process that holds a database's write lock, using Linux's {@code /proc/locks}. SQLite's writers
 * serialize on a lock on one byte of the {@code -shm} file. The operating system never releases that lock while its
 * holder is alive, even if the holder is suspended.
 */
final class WriteLockOwner {
    /** The byte offset of the write lock; see SQLite's file format, section 2.2.1, "The WAL-Index File Format". */
    private static final int WRITE_LOCK_OFFSET = 120;

    private static final Path LOCKS = Path.of("/proc/locks");
    private static final Pattern LOCK_LINE =
            Pattern.compile("POSIX +\\S+ +WRITE +([1-9][0-9]*) +\\S+:([0-9]+) +([0-9]+) +([0-9]+|EOF)");

    private WriteLockOwner() {}

    /**
     * Returns a phrase such as "process 42" that completes "locked by", or empty if the operating system does not
     * expose the holder.
     */
    static Optional<String> describeOwner(Path database) {
        try (Stream<String> locks = Files.lines(LOCKS, ISO_8859_1)) {
            String inode =
                    Files.getAttribute(Path.of(database + "-shm"), "unix:ino").toString();
            return locks.map(LOCK_LINE::matcher)
                    .filter(lock -> lock.find() && lock.group(2).equals(inode) && coversWriteLockByte(lock))
                    .findFirst()
                    .map(lock -> describeProcess(lock.group(1)));
        } catch (IOException | UncheckedIOException | UnsupportedOperationException unavailable) {
            return Optional.empty();
        }
    }

    private static boolean coversWriteLockByte(Matcher lock) {
        return Long.parseLong(lock.group(3)) <= WRITE_LOCK_OFFSET
                && (lock.group(4).equals("EOF") || Long.parseLong(lock.group(4)) >= WRITE_LOCK_OFFSET);
    }

    private static String describeProcess(String pid) {
        return "process " + pid
                + (isProcessSuspended(pid) ? ", which is stopped (resume it with kill -CONT " + pid + ")" : "");
    }

    /**
     * Returns whether a process is suspended, according to {@code /proc/PID/stat}. The state field there follows the
     * command name, which is in parentheses and may itself contain parentheses.
     */
    private static boolean isProcessSuspended(String pid) {
        try {
            String status = Files.readString(Path.of("/proc", pid, "stat"), ISO_8859_1);
            return "Tt".indexOf(status.charAt(status.lastIndexOf(')') + 2)) >= 0;
        } catch (IOException gone) {
            return false;
        }
    }
}
