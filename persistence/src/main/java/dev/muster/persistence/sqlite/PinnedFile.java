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
    private static final List<String> ENDINGS = List.of("", "-wal", "-shm");

    private final SqliteSettings settings;
    /** Empty until the first connection. */
    private volatile List<Part> parts = List.of();

    private @Nullable Statements pin;

    /** A file, and what the system knows it by, whatever its name is. */
    private record Part(Path path, Object key) {}

    PinnedFile(SqliteSettings settings) {
        this.settings = settings;
    }

    /**
     * A connection to the file; the first one creates it if it is missing.
     *
     * @throws SQLException if that fails or the file is not in its place: one sentence that says why and what to do
     */
    synchronized Statements open() throws SQLException {
        if (pin == null) {
            pin = Statements.open(settings);
        }
        if (parts.isEmpty()) {
            parts = present();
        }
        requireInPlace();
        Statements opened = Statements.reopen(settings);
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
        for (Part part : parts) {
            Object present = keyOf(part.path());
            if (!part.key().equals(present)) {
                throw new SQLException(sentence(part.path(), present == null));
            }
        }
    }

    /** What is wrong if the file is not in its place. */
    Optional<StoreFault> fault() {
        try {
            requireInPlace();
            return Optional.empty();
        } catch (SQLException displaced) {
            return Optional.of(new StoreFault(SqliteFailure.kind(displaced), String.valueOf(displaced.getMessage())));
        }
    }

    @Override
    public synchronized void close() {
        Statements open = pin;
        pin = null;
        parts = List.of();
        if (open != null) {
            open.abandon();
        }
    }

    private List<Part> present() throws SQLException {
        List<Part> present = new ArrayList<>();
        for (String ending : ENDINGS) {
            Path path = Path.of(settings.file() + ending);
            Object key = keyOf(path);
            if (key != null) {
                present.add(new Part(path, key));
            }
        }
        return List.copyOf(present);
    }

    private String sentence(Path part, boolean isGone) {
        String file = "The journal file [" + settings.file() + "] ";
        String whole = part.equals(settings.file()) ? "" : "has lost its part [" + part + "], which ";
        return file
                + whole
                + (isGone
                        ? "was moved or deleted while this node serves it; put it back, or stop the node."
                        : "was replaced by another while this node serves it; put the former one back, or stop all nodes,"
                                + " take its -wal and -shm files away, and start them on the one that is there now.");
    }

    /** Nothing if there is no file; where the system has no such keys, one file is as good as another. */
    private static @Nullable Object keyOf(Path path) throws SQLException {
        try {
            Object key = Files.readAttributes(path, BasicFileAttributes.class).fileKey();
            return key == null ? "" : key;
        } catch (NoSuchFileException absent) {
            return null;
        } catch (IOException failed) {
            throw new SQLException(
                    "The journal file [" + path + "] cannot be looked at; check its permissions.", failed);
        }
    }
}
