package dev.muster.persistence.sqlite.rescue;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * A new file that is written under a temporary name and renamed only once it is complete and synced, so that a partial
 * file is never mistaken for a complete one. It never replaces an existing file.
 */
final class StagedFile implements AutoCloseable {
    private final Path path;
    private final Path tempPath;

    /**
     * Creates the temporary file.
     *
     * @param permissionSource the file whose permissions the new file gets
     * @throws IllegalArgumentException if the target already exists or its directory does not
     */
    StagedFile(Path path, Path permissionSource) {
        this.path = path.toAbsolutePath().normalize();
        this.tempPath = Path.of(this.path + ".partial");
        Path directory = this.path.getParent();
        if (directory == null || !Files.isDirectory(directory)) {
            throw new IllegalArgumentException("the directory [" + directory + "] does not exist; create it first");
        }
        for (String suffix : List.of("", "-wal", "-shm", "-journal")) {
            Path existing = Path.of(this.path + suffix);
            if (Files.exists(existing)) {
                throw new IllegalArgumentException("[" + existing + "] already exists; choose another name");
            }
        }
        close();
        createTempFile(permissionSource);
    }

    /**
     * Creates the empty temporary file with the permissions of {@code permissionSource}. Nothing is written to it,
     * because SQLite's VACUUM INTO accepts only an empty target.
     */
    private void createTempFile(Path permissionSource) {
        try {
            Files.createFile(tempPath);
            if (permissionSource.getFileSystem().supportedFileAttributeViews().contains("posix")) {
                Files.setPosixFilePermissions(tempPath, Files.getPosixFilePermissions(permissionSource));
            }
        } catch (IOException failed) {
            throw new IllegalArgumentException("[" + tempPath + "] cannot be created: " + failed.getMessage(), failed);
        }
    }

    /** Returns the temporary path to write to. */
    Path tempPath() {
        return tempPath;
    }

    /** Syncs the file and renames it to its final name. */
    void commit() throws IOException {
        try (FileChannel written = FileChannel.open(tempPath, StandardOpenOption.WRITE)) {
            written.force(true);
        }
        Files.move(tempPath, path);
    }

    /** Deletes the temporary files, including any left by an earlier attempt. */
    @Override
    public void close() {
        try {
            for (String suffix : List.of("", "-wal", "-shm", "-journal")) {
                Files.deleteIfExists(Path.of(tempPath + suffix));
            }
        } catch (IOException failed) {
            throw new IllegalArgumentException("[" + tempPath + "] cannot be removed: " + failed.getMessage(), failed);
        }
    }
}
