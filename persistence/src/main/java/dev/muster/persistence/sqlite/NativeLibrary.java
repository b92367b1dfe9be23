package dev.muster.persistence.sqlite;

import dev.muster.membership.threads.NodeThreads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.sqlite.SQLiteJDBCLoader;

/**
 * Loads SQLite's native library, which the driver extracts into a temporary directory. Containers often have no
 * temporary directory that permits execution, so the journal's directory is the fallback.
 */
final class NativeLibrary {
    private static final String TMPDIR_PROPERTY = "org.sqlite.tmpdir";
    private static final String LIBRARY_PATH_PROPERTY = "org.sqlite.lib.path";

    private static boolean isLoaded;

    private NativeLibrary() {}

    /**
     * Loads the library unless it is already loaded.
     *
     * @throws SQLException if it cannot be loaded; the message gives the cause and the remedy
     */
    static synchronized void load(Path journalDirectory) throws SQLException {
        if (isLoaded) {
            return;
        }
        boolean isRedirected = redirectTempDirectoryIfUnusable(journalDirectory);
        try {
            // The driver runs a process, for which the JDK starts a thread.
            Exception unusable =
                    NodeThreads.callDetached(NativeLibrary::initializeDriver).orElse(null);
            if (unusable != null) {
                throw new SQLException("Failed to load SQLite's native library: " + unusable.getMessage(), unusable);
            }
            isLoaded = true;
        } finally {
            if (isRedirected) {
                System.clearProperty(TMPDIR_PROPERTY);
            }
        }
    }

    /** Returns the failure, if there is one. */
    @SuppressWarnings("CatchingUnchecked") // The driver declares only Exception.
    private static Optional<Exception> initializeDriver() {
        try {
            SQLiteJDBCLoader.initialize();
            return Optional.empty();
        } catch (Exception unusable) {
            return Optional.of(unusable);
        }
    }

    /**
     * Points the driver to the journal's directory if the temporary directory is unusable, and returns whether it did.
     * The driver reads the directory only from a JVM-wide property, so this is a last resort that applies only while
     * loading.
     */
    private static boolean redirectTempDirectoryIfUnusable(Path journalDirectory) throws SQLException {
        if (System.getProperty(LIBRARY_PATH_PROPERTY) != null) {
            return false;
        }
        String configured = System.getProperty(TMPDIR_PROPERTY);
        Path preferred = Path.of(configured == null ? System.getProperty("java.io.tmpdir") : configured);
        Path usable =
                firstUsableDirectory(configured == null ? List.of(preferred, journalDirectory) : List.of(preferred));
        if (usable.equals(preferred)) {
            return false;
        }
        System.setProperty(TMPDIR_PROPERTY, usable.toString());
        return true;
    }

    static Path firstUsableDirectory(List<Path> candidates) throws SQLException {
        for (Path candidate : candidates) {
            if (allowsExecutables(candidate)) {
                return candidate;
            }
        }
        throw new SQLException("SQLite needs a writable directory from which it can load a native library, but each of "
                + candidates + " is missing, read-only or mounted with noexec. Name another one with -D"
                + TMPDIR_PROPERTY + "=DIRECTORY");
    }

    /**
     * Returns whether an executable file can be created in the directory. On a file system that is mounted with noexec,
     * no file is executable, whatever its permissions are.
     */
    private static boolean allowsExecutables(Path directory) {
        try {
            Path probe = Files.createTempFile(directory, "muster-", ".probe");
            try {
                return probe.toFile().setExecutable(true) && Files.isExecutable(probe);
            } finally {
                Files.delete(probe);
            }
        } catch (IOException unusable) {
            return false;
        }
    }
}
