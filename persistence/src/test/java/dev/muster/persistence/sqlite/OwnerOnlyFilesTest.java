package dev.muster.persistence.sqlite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests the file permissions of a journal. */
@DisabledOnOs(OS.WINDOWS)
class OwnerOnlyFilesTest {
    @TempDir
    private Path folder;

    @Test
    void a_new_journal_its_directory_and_its_wal_are_accessible_only_to_the_owner() throws Exception {
        Path file = folder.resolve("above/data/journal.db");

        try (JournalConnection db = JournalConnection.open(SqliteSettings.of(file))) {
            assertThat(db.storeIdentity()).isNotEmpty();
            assertThat(permissions(file.getParent())).isEqualTo("rwx------");
            for (String part : new String[] {"", "-wal", "-shm"}) {
                assertThat(permissions(Path.of(file + part))).as(part).isEqualTo("rw-------");
            }
        }
    }

    @Test
    void an_existing_journal_keeps_its_permissions() throws Exception {
        Path file = folder.resolve("journal.db");
        SqliteFile.check(file);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-rw-r--"));
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));

        try (JournalConnection db = JournalConnection.open(SqliteSettings.of(file))) {
            assertThat(db.storeIdentity()).isNotEmpty();
            assertThat(permissions(folder)).isEqualTo("rwxr-xr-x");
            assertThat(permissions(file)).isEqualTo("rw-rw-r--");
            assertThat(permissions(Path.of(file + "-wal"))).isEqualTo("rw-rw-r--");
        }
        assumeTrue(OS.LINUX.isCurrentOs(), "elsewhere, the temporary directory is private");
        assertThat(OwnerOnlyFiles.isWorldReadable(file)).isTrue();
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-x---"));
        assertThat(OwnerOnlyFiles.isWorldReadable(file)).isFalse();
    }

    private static String permissions(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }
}
