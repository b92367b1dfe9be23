package dev.muster.persistence.sqlite;

import java.nio.file.Files;
import java.nio.file.Path;

/** The expected descriptions of a locked database. */
final class LockMessages {
    /** A failure can name the holder of the lock only on a system that lists its locks. */
    static final String LOCKED_BY_THIS_PROCESS = Files.isReadable(Path.of("/proc/locks"))
            ? "is locked by process " + ProcessHandle.current().pid()
            : "is locked by another process";

    private LockMessages() {}
}
