package dev.muster.persistence.sqlite.rescue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.muster.persistence.command.Outcome;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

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
    void a_backup_is_a_sound_journal_with_all_there_is() {
        Outcome backup = run("backup", copy.toString());

        assertThat(backup).isEqualTo(new Outcome(0, "[" + copy + "] has what [" + journal + "] had: " + ALL + "."));
        assertThat(run("check", copy.toString()))
                .isEqualTo(new Outcome(0, "[" + copy + "] is sound, of format version 3: " + ALL + "."));
        assertThat(SqliteFile.check(copy)).isEqualTo(SqliteFile.check(journal));
    }

    @Test
    @DisabledOnOs(OS.WINDOWS)
    void who_can_read_a_journal_can_read_its_backup_and_what_is_rescued_of_it() throws IOException {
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

    /** SQLite's own backup would begin anew with each commit. */
    @Test
    void a_backup_ends_while_others_write_without_a_pause() throws SQLException {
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
    void a_damaged_journal_is_neither_sound_nor_backed_up_but_rescued() throws IOException, SQLException {
        SampleJournal.wipe(journal, SampleJournal.pagesOf(journal, "event").get(5));
        byte[] damaged = Files.readAllBytes(journal);

        Outcome check = run("check");
        assertThat(check.exitCode()).isEqualTo(1);
        assertThat(check.text())
                .startsWith(
                        "[" + journal + "] is damaged; muster ctl journal rescue saves what can still be read:\n  ");
        assertRefused("muster ctl journal rescue saves what can still be read", "backup", copy.toString());
        Outcome rescue = run("rescue", journal.toString(), copy.toString());

        assertThat(rescue.exitCode()).isEqualTo(1);
        assertThat(rescue.text())
                .startsWith("[" + copy + "] has 19")
                .contains(" This could not be read:\n", "events ", " of [" + SampleJournal.id(1) + "]");
        assertThat(run("check", copy.toString()))
                .returns(0, Outcome::exitCode)
                .extracting(Outcome::text)
                .asString()
                .contains("is sound", "of the events others are missing");
        assertThat(journal).hasBinaryContent(damaged);
    }

    @Test
    void a_journal_that_is_cut_off_is_named_so() throws IOException {
        byte[] bytes = Files.readAllBytes(journal);
        Files.write(journal, Arrays.copyOf(bytes, bytes.length / 2));

        assertRefused("is cut off: it has " + bytes.length / 2 + " of " + bytes.length + " bytes", "check");
        assertRefused("is cut off", "backup", copy.toString());
    }

    @Test
    void a_journal_without_anything_in_it_is_never_reported_as_good() throws IOException {
        Path fresh = folder.resolve("fresh/journal.db");
        SqliteFile.check(fresh);
        String data = String.valueOf(fresh.getParent());

        assertThat(run("check", fresh.toString()))
                .isEqualTo(new Outcome(1, "[" + fresh + "] is a sound journal, but nothing is stored in it."));
        assertRefused("has no events, snapshots or states yet", "--data", data, "backup", copy.toString());
        assertThat(Files.createFile(folder.resolve("empty.db"))).isEmptyFile();
        assertRefused(
                "is empty, so it is no journal",
                "check",
                folder.resolve("empty.db").toString());
    }

    @Test
    void files_of_others_are_named_as_such() throws IOException, SQLException {
        Path foreign = SampleJournal.foreign(folder.resolve("foreign.db"));
        Path text = Files.writeString(folder.resolve("text.db"), "no database. ".repeat(1000));

        assertRefused("is a SQLite database of another application", "check", foreign.toString());
        assertRefused("is no SQLite database, or its beginning is damaged", "check", text.toString());
    }

    @Test
    void a_file_that_is_there_is_not_overwritten_by_a_backup() throws IOException {
        Files.writeString(copy, "theirs");

        assertRefused("[" + copy + "] is there already; choose another name", "backup", copy.toString());
        assertRefused(
                "there is no folder", "backup", folder.resolve("absent/copy.db").toString());

        assertThat(copy).hasContent("theirs");
    }

    @Test
    void arguments_that_make_no_sense_are_answered_with_the_usage() {
        assertRefused("usage: muster ctl journal COMMAND");
        assertRefused("cannot do 'backup'; usage:", "backup");
        assertRefused("cannot do 'restore a b'; usage:", "restore", "a", "b");
        assertRefused("--data needs a folder", "check", "--data");
        assertRefused(
                "there is no journal [" + folder.resolve("absent/journal.db") + "]; --data FOLDER says where",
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

    /** Leaves no file behind. */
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

    private Outcome run(String... arguments) {
        return JournalCommand.run(List.of(arguments), Map.of("MUSTER_DATA", folder.toString()));
    }

    /** Commits until it is told to end, and says how often. */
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
