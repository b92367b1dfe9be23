package dev.muster.persistence.sqlite;

import static dev.muster.persistence.sqlite.LockMessages.LOCKED_BY_THIS_PROCESS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import dev.muster.persistence.Slices;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("real-time")
@Tag("extended")
class SqliteFileTest {
    @TempDir
    Path folder;

    private Path file;

    @BeforeEach
    void name() {
        file = folder.resolve("journal.db");
    }

    @Test
    void a_missing_file_is_created_with_its_directory() {
        Path deep = folder.resolve("a/b/journal.db");

        SqliteFile.check(deep);

        assertThat(deep).exists();
        assertThatCode(() -> SqliteFile.check(deep)).doesNotThrowAnyException();
    }

    @Test
    void a_store_has_a_stable_and_unique_identity() {
        String identity = SqliteFile.check(file);

        assertThat(identity).matches("[0-9a-f]{32}").isEqualTo(SqliteFile.check(file));
        assertThat(SqliteFile.check(folder.resolve("other.db"))).isNotEqualTo(identity);
    }

    @Test
    void a_new_file_can_be_opened_concurrently() throws Exception {
        ExecutorService openers = Executors.newFixedThreadPool(3);
        try {
            for (int round = 0; round < 200; round++) {
                Path fresh = folder.resolve("fresh-" + round + ".db");
                Set<String> identities = new HashSet<>();
                Callable<String> open = () -> SqliteFile.check(fresh);
                for (Future<String> opened : openers.invokeAll(Collections.nCopies(3, open))) {
                    identities.add(opened.get());
                }
                assertThat(identities).as("round %d", round).hasSize(1);
            }
        } finally {
            openers.shutdownNow();
        }
    }

    @Test
    void a_locked_file_is_reported_as_locked() throws SQLException {
        SqliteFile.check(file);
        try (Connection other = DriverManager.getConnection("jdbc:sqlite:" + file);
                Statement statement = other.createStatement()) {
            statement.execute("BEGIN IMMEDIATE");

            assertRefused(file, LOCKED_BY_THIS_PROCESS);
        }
    }

    @Test
    void a_file_that_is_not_a_database_is_reported_as_corrupt() throws IOException {
        Files.writeString(file, "no database, whatever one calls it. ".repeat(100));

        assertRefused(file, "is corrupt or not a SQLite database");
    }

    @Test
    void a_damaged_file_is_rejected_and_left_unchanged() throws IOException {
        SqliteFile.check(file);
        byte[] whole = Files.readAllBytes(file);
        Map<String, byte[]> damages = Map.of(
                "cut off", Arrays.copyOf(whole, whole.length / 2),
                "without its head", Arrays.copyOfRange(whole, 4096, whole.length),
                "without its catalogue", blank(whole, 100, 4096));
        for (Map.Entry<String, byte[]> damage : damages.entrySet()) {
            Files.write(file, damage.getValue());

            assertRefused(file, "is corrupt or not a SQLite database; stop all nodes, keep a copy of it");

            assertThat(file).as(damage.getKey()).hasBinaryContent(damage.getValue());
        }
    }

    @Test
    void a_missing_file_is_not_recreated_while_its_wal_contains_writes() throws IOException, SQLException {
        SqliteFile.check(file);
        Path log = Path.of(file + "-wal");
        try (Connection other = DriverManager.getConnection("jdbc:sqlite:" + file);
                Statement statement = other.createStatement()) {
            statement.execute("INSERT INTO entity (persistence_id, slice, epoch) VALUES ('a', 0, 1)");
            byte[] written = Files.readAllBytes(log);
            Path moved = Files.move(file, folder.resolve("moved.db"));

            assertRefused(file, "is missing or empty, but its write-ahead log [" + log + "] still contains writes");
            assertThat(file).doesNotExist();
            Files.createFile(file);
            assertRefused(file, "is missing or empty, but its write-ahead log [" + log + "] still contains writes");

            assertThat(log).hasBinaryContent(written);
            Files.move(moved, file, StandardCopyOption.REPLACE_EXISTING);
        }
        assertThat(SqliteFile.check(file)).isNotEmpty();
    }

    /** The SQLite driver accepts pragmas after the file name; {@code max_page_count} simulates a full disk. */
    @Test
    void a_disk_without_room_for_a_schema_migration_is_reported_as_full() throws SQLException {
        for (String statement : LegacyJournalFile.ofVersion(2)) {
            execute(statement);
        }
        execute("INSERT INTO fence VALUES (hex(zeroblob(100000)), 1, 0)");
        int pages = Integer.parseInt(texts("PRAGMA page_count").get(0));

        assertRefused(
                folder.resolve("journal.db?max_page_count=" + (pages + 10)), "cannot grow because the disk is full");
    }

    @Test
    void a_version_with_the_wal_reset_bug_or_an_unknown_one_is_a_risk_that_names_the_remedy() {
        assertThat(List.of("3.49.1", "3.51.2", "3.9.0", ""))
                .allSatisfy(version -> assertThat(SqliteFile.findRiskOfVersion(version))
                        .get()
                        .asString()
                        .contains("outdated-sqlite", "sqlite-jdbc.version"));
        assertThat(List.of("3.51.3", "3.54.1", "3.100.0", "4.0.0"))
                .allSatisfy(version ->
                        assertThat(SqliteFile.findRiskOfVersion(version)).isEmpty());
    }

    @Test
    void a_directory_is_rejected() {
        assertRefused(folder, "is a directory");
    }

    @Test
    void a_parent_path_that_is_a_regular_file_is_rejected() throws IOException {
        Files.writeString(file, "");

        assertRefused(file.resolve("journal.db"), "is not a directory");
    }

    @Test
    void a_database_of_another_application_is_rejected_and_left_unchanged() throws SQLException {
        execute("CREATE TABLE theirs (x)");

        assertRefused(file, "of another application");
        execute("INSERT INTO theirs VALUES (1)");
        assertThat(texts("PRAGMA journal_mode")).containsExactly("delete");
    }

    @Test
    void a_newer_schema_is_rejected() throws SQLException {
        SqliteFile.check(file);
        execute("PRAGMA user_version = 4");

        assertRefused(file, "schema version 4, but this release supports only 3");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void a_file_with_an_older_schema_is_migrated_without_losing_data(int version) throws SQLException {
        for (String statement : LegacyJournalFile.ofVersion(version)) {
            execute(statement);
        }

        assertThat(SqliteFile.check(file)).isEqualTo(LegacyJournalFile.IDENTITY);

        assertThat(texts("SELECT persistence_id || ' ' || slice || ' ' || epoch FROM entity ORDER BY 1"))
                .containsExactly("a|1 " + Slices.of("a|1") + " 7", "b|2 " + Slices.of("b|2") + " 2");
        assertThat(texts("SELECT persistence_id || ' ' || sequence_nr || ' ' || coalesce(payload, 'deleted')"
                        + " FROM event JOIN entity USING (entity) ORDER BY ordinal"))
                .containsExactly("a|1 3 deleted", "a|1 4 four", "a|1 5 five", "b|2 1 one");
        assertThat(texts("SELECT count(*) FROM state")).containsExactly("0");
        assertThat(texts("PRAGMA user_version")).containsExactly("3");
    }

    @Test
    @Tag("slow")
    void a_file_with_an_older_schema_can_be_migrated_concurrently() throws Exception {
        ExecutorService openers = Executors.newFixedThreadPool(3);
        try {
            for (int round = 0; round < 50; round++) {
                file = folder.resolve("earlier-" + round + ".db");
                for (String statement : LegacyJournalFile.ofVersion(2)) {
                    execute(statement);
                }
                Callable<String> open = () -> SqliteFile.check(file);
                for (Future<String> opened : openers.invokeAll(Collections.nCopies(3, open))) {
                    assertThat(opened.get()).as("round %d", round).isEqualTo(LegacyJournalFile.IDENTITY);
                }
                assertThat(texts("SELECT count(*) FROM event"))
                        .as("round %d", round)
                        .containsExactly("4");
            }
        } finally {
            openers.shutdownNow();
        }
    }

    @Test
    void the_defaults_match_the_reference_configuration() {
        SqliteSettings settings = SqliteSettings.from(
                ConfigFactory.load().withValue("muster.persistence.sqlite.file", value(file.toString())));

        assertThat(settings).isEqualTo(SqliteSettings.of(file));
    }

    @Test
    void a_value_out_of_range_is_rejected_with_its_key_and_range() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> SqliteSettings.from(SqliteConfig.on(file)
                        .withValue("muster.persistence.sqlite.readers", value(0))
                        .withFallback(ConfigFactory.load())))
                .withMessage("muster.persistence.sqlite.readers must be 1 to 64, was 0");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> SqliteSettings.from(SqliteConfig.on(file)
                        .withValue("muster.persistence.sqlite.synchronous", value("EXTRA"))
                        .withFallback(ConfigFactory.load())))
                .withMessage("muster.persistence.sqlite.synchronous must be OFF, NORMAL or FULL, was \"EXTRA\"");
    }

    private static com.typesafe.config.ConfigValue value(Object value) {
        return ConfigValueFactory.fromAnyRef(value);
    }

    private static byte[] blank(byte[] bytes, int from, int to) {
        byte[] blanked = bytes.clone();
        Arrays.fill(blanked, from, to, (byte) 0);
        return blanked;
    }

    private static void assertRefused(Path path, String why) {
        assertThatThrownBy(() -> SqliteFile.check(path))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining(why)
                .hasMessageStartingWith("The journal file");
    }

    private void execute(String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file);
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private List<String> texts(String sql) throws SQLException {
        List<String> texts = new ArrayList<>();
        try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file);
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            while (rows.next()) {
                texts.add(rows.getString(1));
            }
        }
        return texts;
    }
}
