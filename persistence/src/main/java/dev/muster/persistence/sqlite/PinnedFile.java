package dev.muster.persistence.sqlite;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.health.StoreFault;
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
 * Opens connections to the journal file, and detects when that file is moved, deleted or replaced. Thread safe.
 *
 * <p>The first connection opens or creates the file, and the file keys (inodes) of the database and its {@code -wal}
 * and {@code -shm} files are recorded. After that, no other file at the path is opened and none is created in its
 * place. The first connection stays open, so that the operating system cannot reuse the inode and no process deletes
 * the write-ahead log.
 */
final class PinnedFile implements AutoCloseable {
    private static final List<String> SUFFIXES = List.of("", "-wal", "-shm");

    private final SqliteSettings settings;
    /**
     * The database, {@code -wal} and {@code -shm} files with their inodes, as found when the first connection was
     * opened. Empty until then.
     */
    private volatile List<TrackedFile> trackedFiles = List.of();

    @GuardedBy("this")
    private @Nullable JournalConnection pinningConnection;

    /** The path of one of the journal's files, and the identity (inode) that the file had when it was first opened. */
    private record TrackedFile(Path path, Object key) {}

    PinnedFile(SqliteSettings settings) {
        this.settings = settings;
    }

    /**
     * Opens a connection. The first call creates the file if it is missing.
     *
     * @throws SQLException if opening fails or the file was moved or replaced; the message gives the cause and the
     *     remedy
     */
    synchronized JournalConnection open() throws SQLException {
        if (pinningConnection == null) {
            pinningConnection = JournalConnection.open(settings);
        }
        if (trackedFiles.isEmpty()) {
            trackedFiles = findExistingFiles();
        }
        requireNotMovedOrReplaced();
        JournalConnection opened = JournalConnection.openExisting(settings);
        try {
            requireNotMovedOrReplaced();
            return opened;
        } catch (SQLException displaced) {
            opened.close();
            throw displaced;
        }
    }

    /**
     * Verifies that the paths still refer to the original files, which takes a few microseconds.
     *
     * @throws SQLException if a file was moved, deleted or replaced; the message gives the remedy
     */
    void requireNotMovedOrReplaced() throws SQLException {
        for (TrackedFile tracked : trackedFiles) {
            Object currentKey = fileKeyOf(tracked.path());
            if (!tracked.key().equals(currentKey)) {
                throw new SQLException(describeMovedOrReplacedFile(tracked.path(), currentKey == null));
            }
        }
    }

    /** Returns a fault if a file was moved, deleted or replaced. */
    Optional<StoreFault> fault() {
        try {
            requireNotMovedOrReplaced();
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

    private String describeMovedOrReplacedFile(Path path, boolean isMissing) {
        String file = "The journal file [" + settings.file() + "] ";
        String companion = path.equals(settings.file()) ? "" : "has lost its companion file [" + path + "], which ";
        return file
                + companion
                + (isMissing
                        ? "was moved or deleted while this node is using it; put it back, or stop the node."
                        : "was replaced while this node is using it; put the original back, or stop "
                                + "all nodes, remove its -wal and -shm files, and start them on the new file.");
    }

    /**
     * Returns the identity (inode) of the file at a path, or null if there is no such file. On a file system that
     * provides no identities, all files get the same value.
     */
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
