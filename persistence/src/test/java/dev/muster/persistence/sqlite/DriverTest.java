package dev.muster.persistence.sqlite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the SQLite driver is located and where it extracts its native library. */
class DriverTest {
    @TempDir
    private Path folder;

    /**
     * Simulates a web container, where the first class loader to use {@link DriverManager} determines which drivers are
     * registered.
     */
    @Test
    void a_journal_opens_in_an_isolated_class_loader() throws Exception {
        assertThat(DriverManager.drivers()).isNotEmpty();
        List<URL> classPath = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            classPath.add(Path.of(entry).toUri().toURL());
        }

        try (URLClassLoader own =
                new URLClassLoader(classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
            Object identity = own.loadClass(SqliteFile.class.getName())
                    .getMethod("check", Path.class)
                    .invoke(null, folder.resolve("journal.db"));

            assertThat(identity).isEqualTo(SqliteFile.check(folder.resolve("journal.db")));
        }
    }

    @Test
    void sqlite_loads_from_the_journal_directory_if_the_temporary_directory_is_unusable() throws SQLException {
        Path missing = folder.resolve("missing");

        assertThat(NativeLibrary.firstUsableDirectory(List.of(missing, folder))).isEqualTo(folder);
        assertThat(folder).isEmptyDirectory();
        assertThatThrownBy(() -> NativeLibrary.firstUsableDirectory(List.of(missing)))
                .isInstanceOf(SQLException.class)
                .hasMessage("SQLite needs a writable directory from which it can load a native library, but each of ["
                        + missing + "] is missing, read-only or mounted with noexec. Name another one with "
                        + "-Dorg.sqlite.tmpdir=DIRECTORY");
    }

    @Test
    void loading_sqlite_leaves_no_system_property_behind() throws SQLException {
        NativeLibrary.load(folder);

        assertThat(System.getProperty("org.sqlite.tmpdir")).isNull();
    }
}
