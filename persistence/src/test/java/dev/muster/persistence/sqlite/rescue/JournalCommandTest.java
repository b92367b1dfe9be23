package dev.muster.persistence.sqlite.rescue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.muster.persistence.command.StoreCommandResult;
import dev.muster.persistence.sqlite.SqliteFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Tag("extended")
class JournalCommandTest {
    private static final String ALL = "2000 events of 20 entities, 10 snapshots, 30 states";

    @TempDir
    Path folder;

    private Path journal;
    private Path copy;

    @BeforeEach
    void make() throws SQLException {
        journal = SampleJournal.make(folder.resolve("journal.db"));
        copy = folder.resolve("copy.db");
    }

    @Test
    void a_backup_is_an_intact_and_complete_journal() {
        StoreCommandResult backup = run("backup", copy.toString());

        assertThat(backup)
                .isEqualTo(new StoreCommandResult(0, "[" + copy + "] is a backup of [" + journal + "]: " + ALL + "."));
        assertThat(run("check", copy.toString()))
                .isEqualTo(new StoreCommandResult(0, "[" + copy + "] is intact, format version 3: " + ALL + "."));
        assertThat(SqliteFile.check(copy)).isEqualTo(SqliteFile.check(journal));
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void backups_and_rescued_files_get_the_permissions_of_the_journal() throws IOException {
        Path rescued = folder.resolve("rescued.db");
        for (String permissions : List.of("rw-------", "rw-r-----")) {
            Files.setPosixFilePermissions(journal, PosixFilePermissions.fromString(permissions));

            run("backup", copy.toString());
            run("rescue", journal.toString(), rescued.toString());

            for (Path made : List.of(copy, rescued)) {
                assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(made)))
                        .isEqualTo(permissions);
                Files.delete(made);
            }
        }
    }

    /** SQLite's online backup API would restart after every commit. */
    @Test
    void a_backup_completes_under_continuous_writes() throws SQLException {
        AtomicBoolean isOver = new AtomicBoolean();
        CompletableFuture<Integer> written = CompletableFuture.supplyAsync(() -> write(isOver));
        try {
            for (int i = 1; i <= 5; i++) {
                Path next = folder.resolve("copy-" + i + ".db");

                assertThat(run("backup", next.toString()).exitCode()).isZero();

                assertThat(SampleJournal.texts(next, "SELECT count(*) FROM event"))
                        .containsExactly("2000");
            }
            assertThat(run("check").exitCode()).isZero();
        } finally {
            isOver.set(true);
        }
        assertThat(written.join()).isPositive();
    }

    @Test
    void a_damaged_journal_fails_check_and_backup_but_can_be_rescued() throws IOException, SQLException {
        SampleJournal.wipe(journal, SampleJournal.pagesOf(journal, "event").get(5));
        byte[] damaged = Files.readAllBytes(journal);

        StoreCommandResult check = run("check");
        assertThat(check.exitCode()).isEqualTo(1);
        assertThat(check.text())
                .startsWith(
                        "[" + journal + "] is damaged; muster ctl journal rescue saves what can still be read:\n  ");
        assertRefused("muster ctl journal rescue saves what can still be read", "backup", copy.toString());
        StoreCommandResult rescue = run("rescue", journal.toString(), copy.toString());

        assertThat(rescue.exitCode()).isEqualTo(1);
        assertThat(rescue.text())
                .startsWith("[" + copy + "] has 19")
                .contains(" This could not be read:\n", "events ", " of [" + SampleJournal.id(1) + "]");
        assertThat(run("check", copy.toString()))
                .returns(0, StoreCommandResult::exitCode)
                .extracting(StoreCommandResult::text)
                .asString()
                .contains("is intact", "events follow a gap in the sequence numbers");
        assertThat(journal).hasBinaryContent(damaged);
    }

    @Test
    void a_truncated_journal_is_reported_as_truncated() throws IOException {
        byte[] bytes = Files.readAllBytes(journal);
        Files.write(journal, Arrays.copyOf(bytes, bytes.length / 2));

        assertRefused("is truncated: it has " + bytes.length / 2 + " of " + bytes.length + " bytes", "check");
        assertRefused("is truncated", "backup", copy.toString());
    }

    @Test
    void an_empty_journal_is_never_reported_as_good() throws IOException {
        Path fresh = folder.resolve("fresh/journal.db");
        SqliteFile.check(fresh);
        String data = String.valueOf(fresh.getParent());

        assertThat(run("check", fresh.toString()))
                .isEqualTo(new StoreCommandResult(
                        1, "[" + fresh + "] is an intact journal, but nothing is stored in it."));
        assertRefused("has no events, snapshots or states yet", "--data", data, "backup", copy.toString());
        assertThat(Files.createFile(folder.resolve("empty.db"))).isEmptyFile();
        assertRefused(
                "is empty, so it is not a journal",
                "check",
                folder.resolve("empty.db").toString());
    }

    @Test
    void files_that_are_not_journals_are_reported_as_such() throws IOException, SQLException {
        Path foreign = SampleJournal.foreign(folder.resolve("foreign.db"));
        Path text = Files.writeString(folder.resolve("text.db"), "no database. ".repeat(1000));

        assertRefused("is a SQLite database of another application", "check", foreign.toString());
        assertRefused("is not a SQLite database, or its header is damaged", "check", text.toString());
    }

    @Test
    void a_backup_does_not_overwrite_an_existing_file() throws IOException {
        Files.writeString(copy, "theirs");

        assertRefused("[" + copy + "] already exists; choose another name", "backup", copy.toString());
        assertRefused(
                "does not exist; create it first",
                "backup",
                folder.resolve("absent/copy.db").toString());

        assertThat(copy).hasContent("theirs");
    }

    @Test
    void invalid_arguments_are_rejected_with_the_usage_text() {
        assertRefused("usage: muster ctl journal COMMAND");
        assertRefused("cannot do 'backup'; usage:", "backup");
        assertRefused("cannot do 'restore a b'; usage:", "restore", "a", "b");
        assertRefused("--data needs a folder", "check", "--data");
        assertRefused(
                "there is no journal [" + folder.resolve("absent/journal.db") + "]; use --data FOLDER to name",
                "check",
                "--data",
                folder.resolve("absent").toString());
    }

    @Test
    void the_name_of_a_file_may_begin_with_an_at_sign_or_a_dash() throws IOException {
        String listed = "@" + Files.writeString(folder.resolve("arguments"), journal.toString());

        assertRefused("there is no file [" + listed + "]", "check", listed);
        assertRefused("there is no file [-old.db]", "check", "-old.db");
    }

    /** Asserts that the command is rejected and leaves no file behind. */
    private void assertRefused(String why, String... arguments) {
        List<Path> before = files();

        assertThatIllegalArgumentException().isThrownBy(() -> run(arguments)).withMessageContaining(why);

        assertThat(files()).isEqualTo(before);
    }

    private List<Path> files() {
        try (Stream<Path> files = Files.list(folder)) {
            return files.sorted().toList();
        } catch (IOException unreadable) {
            throw new AssertionError(unreadable);
        }
    }

    private StoreCommandResult run(String... arguments) {
        return JournalCommand.run(List.of(arguments), Map.of("MUSTER_DATA", folder.toString()));
    }

    /** Commits until {@code isOver} is set, and returns the number of commits. */
    private int write(AtomicBoolean isOver) {
        int commits = 0;
        try (Connection connection = SampleJournal.connect(journal);
                Statement statement = connection.createStatement()) {
            while (!isOver.get()) {
                statement.execute("UPDATE event SET timestamp = timestamp + 1 WHERE ordinal % 100 = " + commits % 100);
                commits++;
            }
        } catch (SQLException failed) {
            throw new AssertionError("a backup hindered a writer", failed);
        }
        return commits;
    }
}
