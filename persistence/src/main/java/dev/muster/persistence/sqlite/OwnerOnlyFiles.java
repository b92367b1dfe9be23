package dev.muster.persistence.sqlite;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * Makes files and folders that other users of the machine cannot read, as there may be personal data in them. What is there already keeps the
 * permissions that somebody chose for it. SQLite gives the other parts of a journal those of its file.
 */
final class OwnerOnlyFiles {
    private OwnerOnlyFiles() {}

    /** Makes a folder, and those above it in the usual way; does nothing if it is there. */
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
        } catch (FileAlreadyExistsException alreadyExists) {
            if (!Files.isDirectory(directory)) {
                throw alreadyExists;
            }
        }
    }

    /** Makes an empty file; does nothing if it is there. */
    static void createFile(Path file) throws IOException {
        if (Files.exists(file)) {
            return;
        }
        try {
            Files.createFile(file, permissionAttributes(file, "rw-------"));
        } catch (FileAlreadyExistsException alreadyExists) {
            // Another process does the same.
        }
    }

    /** Whether every user of the machine can read a file, as far as it and its folder tell. */
    static boolean isWorldReadable(Path file) throws IOException {
        Path directory = file.toAbsolutePath().getParent();
        return supportsPosixPermissions(file)
                && Files.getPosixFilePermissions(file).contains(PosixFilePermission.OTHERS_READ)
                && directory != null
                && Files.getPosixFilePermissions(directory).contains(PosixFilePermission.OTHERS_EXECUTE);
    }

    private static FileAttribute<?>[] permissionAttributes(Path path, String permissions) {
        if (!supportsPosixPermissions(path)) {
            return new FileAttribute<?>[0];
        }
        Set<PosixFilePermission> parsed = PosixFilePermissions.fromString(permissions);
        return new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(parsed)};
    }

    /** Windows has others, which a file takes over from its folder. */
    private static boolean supportsPosixPermissions(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix");
    }
}
