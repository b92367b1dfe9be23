package dev.muster.persistence.sqlite;

import dev.muster.persistence.StoreFault;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The one file that a store serves. The first connection finds out which that is, or makes it; whatever stands at the path later, no other
 * is opened, and none is made in its place. That connection is kept: while it is open, no system gives the file's number to another
 * one, and no process deletes the log. Thread safe.
 */
final class PinnedFile implements AutoCloseable {
    private static final List<String> SUFFIXES = List.of("", "-wal", "-shm");

    private final SqliteSettings settings;
    /** Empty until the first connection. */
    private volatile List<TrackedFile> trackedFiles = List.of();

    private @Nullable JournalConnection pinningConnection;

    /** A file, and what the system knows it by, whatever its name is. */
    private record TrackedFile(Path path, Object key) {}

    PinnedFile(SqliteSettings settings) {
        this.settings = settings;
    }

    /**
     * A connection to the file; the first one creates it if it is missing.
     *
     * @throws SQLException if that fails or the file is not in its place: one sentence that says why and what to do
     */
    synchronized JournalConnection open() throws SQLException {
        if (pinningConnection == null) {
            pinningConnection = JournalConnection.open(settings);
        }
        if (trackedFiles.isEmpty()) {
            trackedFiles = findExistingFiles();
        }
        requireInPlace();
        JournalConnection opened = JournalConnection.openExisting(settings);
        try {
            requireInPlace();
            return opened;
        } catch (SQLException displaced) {
            opened.close();
            throw displaced;
        }
    }

    /**
     * Asks the system what stands at the path, which takes some microseconds.
     *
     * @throws SQLException if that is not the file: one sentence that says so and what to do
     */
    void requireInPlace() throws SQLException {
        for (TrackedFile tracked : trackedFiles) {
            Object currentKey = fileKeyOf(tracked.path());
            if (!tracked.key().equals(currentKey)) {
                throw new SQLException(describeDisplacement(tracked.path(), currentKey == null));
            }
        }
    }

    /** What is wrong if the file is not in its place. */
    Optional<StoreFault> fault() {
        try {
            requireInPlace();
            return Optional.empty();
        } catch (SQLException displaced) {
            return Optional.of(
                    new StoreFault(SqliteErrors.faultKindOf(displaced), String.valueOf(displaced.getMessage())));
        }
    }

    @Override
    public synchronized void close() {
        JournalConnection open = pinningConnection;
        pinningConnection = null;
        trackedFiles = List.of();
        if (open != null) {
            open.closeQuietly();
        }
    }

    private List<TrackedFile> findExistingFiles() throws SQLException {
        List<TrackedFile> existing = new ArrayList<>();
        for (String suffix : SUFFIXES) {
            Path path = Path.of(settings.file() + suffix);
            Object key = fileKeyOf(path);
            if (key != null) {
                existing.add(new TrackedFile(path, key));
            }
        }
        return List.copyOf(existing);
    }

    private String describeDisplacement(Path path, boolean isMissing) {
        String file = "The journal file [" + settings.file() + "] ";
        String companion = path.equals(settings.file()) ? "" : "has lost its companion file [" + path + "], which ";
        return file
                + companion
                + (isMissing
                        ? "was moved or deleted while this node is using it; put it back, or stop the node."
                        : "was replaced while this node is using it; put the original back, or stop "
                                + "all nodes, remove its -wal and -shm files, and start them on the new file.");
    }

    /** Nothing if there is no file; where the system has no such keys, one file is as good as another. */
    private static @Nullable Object fileKeyOf(Path path) throws SQLException {
        try {
            Object key = Files.readAttributes(path, BasicFileAttributes.class).fileKey();
            return key == null ? "" : key;
        } catch (NoSuchFileException absent) {
            return null;
        } catch (IOException failed) {
            throw new SQLException("The journal file [" + path + "] is not accessible; check its permissions.", failed);
        }
    }
}
