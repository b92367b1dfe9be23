package dev.muster.persistence.sqlite;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * Creates files and directories that only their owner can access, because a journal may contain personal data. Existing
 * ones keep their permissions. SQLite gives the {@code -wal} and {@code -shm} files the permissions of the database
 * file.
 */
final class OwnerOnlyFiles {
    private OwnerOnlyFiles() {}

    /** Creates a private directory unless it exists. Missing parents are created with default permissions. */
    static void createDirectory(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            return;
        }
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null) {
            Files.createDirectories(parent);
        }
        try {
            Files.createDirectory(directory, permissionAttributes(directory, "rwx------"));
            flushAncestors(directory);
        } catch (FileAlreadyExistsException alreadyExists) {
            if (!Files.isDirectory(directory)) {
                throw alreadyExists;
            }
        }
    }

    /** SQLite flushes only the journal's own directory, but a power failure must not remove the path to it either. */
    private static void flushAncestors(Path directory) {
        for (Path above = directory.toAbsolutePath().getParent(); above != null; above = above.getParent()) {
            try (FileChannel channel = FileChannel.open(above, StandardOpenOption.READ)) {
                channel.force(true);
            } catch (IOException unsupported) {
                return; // Windows cannot open a directory, and one that is unreadable is not new.
            }
        }
    }

    /** Creates an empty private file unless it exists. */
    static void createFile(Path file) throws IOException {
        if (Files.exists(file)) {
            return;
        }
        try {
            Files.createFile(file, permissionAttributes(file, "rw-------"));
        } catch (FileAlreadyExistsException alreadyExists) {
            // Another process created the file concurrently.
        }
    }

    /** Returns whether the permissions of the file and of all directories above it let every user read it. */
    static boolean isWorldReadable(Path file) throws IOException {
        if (!supportsPosixPermissions(file)
                || !Files.getPosixFilePermissions(file).contains(PosixFilePermission.OTHERS_READ)) {
            return false;
        }
        for (Path above = file.toRealPath().getParent(); above != null; above = above.getParent()) {
            if (!Files.getPosixFilePermissions(above).contains(PosixFilePermission.OTHERS_EXECUTE)) {
                return false;
            }
        }
        return true;
    }

    private static FileAttribute<?>[] permissionAttributes(Path path, String permissions) {
        if (!supportsPosixPermissions(path)) {
            return new FileAttribute<?>[0];
        }
        Set<PosixFilePermission> parsed = PosixFilePermissions.fromString(permissions);
        return new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(parsed)};
    }

    /** Windows has no POSIX permissions; there a file inherits the ACL of its directory. */
    private static boolean supportsPosixPermissions(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix");
    }
}
