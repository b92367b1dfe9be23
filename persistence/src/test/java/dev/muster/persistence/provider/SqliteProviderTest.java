package dev.muster.persistence.provider;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import dev.muster.membership.risk.Risk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SqliteProviderTest {
    @TempDir
    private Path folder;

    @Test
    void the_default_settings_have_no_risk() {
        assertThat(risks(Map.of())).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"NORMAL", "OFF"})
    void writes_without_a_flush_are_a_risk(String mode) {
        assertThat(risks(Map.of("synchronous", mode))).map(Risk::name).containsExactly("unflushed-writes");
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "elsewhere, the temporary directory is private")
    void a_journal_that_every_user_can_read_is_a_risk_that_names_chmod() throws IOException {
        Path file = Files.createFile(folder.resolve("journal.db"));
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));

        assertThat(risks(Map.of())).singleElement().asString().contains("world-readable-journal", "chmod o= " + file);
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void a_readable_journal_below_a_private_directory_is_no_risk() throws IOException {
        Path file =
                Files.createFile(Files.createDirectory(folder.resolve("data")).resolve("journal.db"));
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
        Files.setPosixFilePermissions(file.getParent(), PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwx------"));

        assertThat(risks(Map.of("file", file.toString()))).isEmpty();
    }

    private List<Risk> risks(Map<String, String> settings) {
        Map<String, String> file = Map.of("file", folder.resolve("journal.db").toString());
        return new SqliteProvider()
                .check(ConfigFactory.parseMap(settings)
                        .withFallback(ConfigFactory.parseMap(file))
                        .atPath("muster.persistence.sqlite")
                        .withFallback(ConfigFactory.defaultReference()))
                .risks();
    }
}
