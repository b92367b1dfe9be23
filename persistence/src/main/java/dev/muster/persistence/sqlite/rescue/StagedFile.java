package dev.muster.persistence.sqlite.rescue;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * A file that gets its name only once it is whole and on the disk, so that nobody takes a part of it for the whole. Never replaces one.
 */
final class StagedFile implements AutoCloseable {
    private final Path path;
    private final Path tempPath;

    /**
     * A file that is to be made, for the same readers as another.
     *
     * @param permissionSource what it is made of
     * @throws IllegalArgumentException if there is one already, or no folder for it: one sentence that says which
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

    /** Empty, so that SQLite writes into it. */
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

    /** Where it is written. */
    Path tempPath() {
        return tempPath;
    }

    /** Gives it its name. */
    void commit() throws IOException {
        try (FileChannel written = FileChannel.open(tempPath, StandardOpenOption.WRITE)) {
            written.force(true);
        }
        Files.move(tempPath, path);
    }

    /** Removes what was not kept, also that of an earlier attempt. */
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
