package dev.muster.persistence.sqlite.rescue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.typesafe.config.ConfigFactory;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.persistence.Ledger;
import dev.muster.persistence.PluginFixture;
import dev.muster.persistence.sqlite.SqliteConfig;
import dev.muster.persistence.sqlite.SqliteFile;
import dev.muster.persistence.sqlite.SqliteSettings;
import dev.muster.persistence.sqlite.SqliteStore;
import dev.muster.persistence.sqlite.SqliteWitness;
import dev.muster.persistence.sqlite.Tombstones;
import dev.muster.persistence.view.ViewRows;
import dev.muster.persistence.view.ViewStore;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("real-time")
@Tag("extended")
class JournalRescueTest {
    @TempDir
    Path folder;

    private Path whole;
    private Path damaged;
    private Path saved;

    @BeforeEach
    void make() throws SQLException, IOException {
        whole = SampleJournal.make(folder.resolve("whole.db"));
        damaged = Files.copy(whole, folder.resolve("damaged.db"));
        saved = folder.resolve("saved.db");
    }

    @Test
    void an_intact_journal_is_rescued_without_losses() throws SQLException {
        JournalRescue rescue = JournalRescue.run(damaged, saved);

        assertThat(rescue.losses().isEmpty()).as("%s", rescue.losses()).isTrue();
        assertThat(rescue.saved())
                .isEqualTo(new JournalInspection(
                        SampleJournal.ENTITIES,
                        SampleJournal.EVENTS,
                        SampleJournal.SNAPSHOTS,
                        SampleJournal.STATES,
                        0,
                        List.of()));
        for (String table : List.of("store", "entity", "event", "snapshot", "state")) {
            assertThat(missing(table)).as(table).isZero();
        }
    }

    @Test
    void the_name_of_a_cluster_is_not_taken_for_a_lost_entity() throws SQLException {
        try (SqliteWitness witness = new SqliteWitness(SqliteSettings.of(damaged), "shop")) {
            witness.replace(ClusterRecord.NONE.next(1, new TreeSet<>(), List.of()))
                    .toCompletableFuture()
                    .join();
        }

        JournalRescue rescue = JournalRescue.run(damaged, saved);

        assertThat(SampleJournal.texts(damaged, "SELECT name FROM cluster_record"))
                .containsExactly("shop");
        assertThat(rescue.losses().isEmpty()).as("%s", rescue.losses()).isTrue();
    }

    @Test
    void a_backup_keeps_the_views_and_a_rescue_drops_them() throws SQLException {
        ActorSystem system = PluginFixture.start(SqliteConfig.on(damaged));
        try {
            ViewStore views = SqliteStore.of(system).viewStore().orElseThrow();
            List<ViewStore.Row> rows = List.of(ViewRows.row("a", 1, "A", "key"), ViewRows.removal("b", 1));
            List<ViewStore.Problem> problems = List.of(new ViewStore.Problem(new byte[1], 1, new byte[1]));
            views.commit(views.open("view").join().id(), 0, ViewRows.READY, rows, problems, List.of())
                    .join();
            views.retire(views.open("retired").join().id()).join();
        } finally {
            PluginFixture.stop(system);
        }
        Path backup = folder.resolve("backup.db");

        JournalBackup.create(damaged, backup);
        JournalRescue rescue = JournalRescue.run(damaged, saved);

        assertThat(SampleJournal.texts(backup, "SELECT count(*) FROM view_row")).containsExactly("2");
        assertThat(SampleJournal.texts(saved, "SELECT name FROM sqlite_master WHERE name LIKE 'view%'"))
                .isEmpty();
        assertThat(rescue.losses().isEmpty()).as("%s", rescue.losses()).isTrue();
        assertThat(rescue.saved()).isEqualTo(JournalInspection.inspect(whole));
        assertThat(missing("store")).isZero();
    }

    @Test
    void all_rows_are_found_without_the_header_and_the_schema_table() throws IOException, SQLException {
        SampleJournal.wipe(damaged, 1);

        JournalRescue rescue = JournalRescue.run(damaged, saved);

        assertThat(rescue.losses().toString()).startsWith("  any other data on 1 of ");
        for (String table : List.of("store", "entity", "event", "snapshot", "state")) {
            assertThat(missing(table)).as(table).isZero();
        }
    }

    @Test
    void events_on_a_damaged_page_are_reported_and_all_others_are_rescued() throws IOException, SQLException {
        List<Integer> pages = SampleJournal.pagesOf(whole, "event");
        SampleJournal.wipe(damaged, pages.get(pages.size() / 2));

        JournalRescue rescue = JournalRescue.run(damaged, saved);

        long lost = SampleJournal.EVENTS - rescue.saved().events();
        assertThat(lost).isBetween(1L, 60L);
        assertThat(missing("event (ordinal, payload)")).isEqualTo(lost);
        assertThat(eventsNamed(rescue.losses())).isEqualTo(lost);
        assertThat(rescue.saved().sequenceGaps()).isBetween(1L, 20L);
    }

    @Test
    void lost_events_at_the_end_of_an_entity_are_reported() throws IOException, SQLException {
        List<Integer> pages = SampleJournal.pagesOf(whole, "event");
        SampleJournal.wipe(damaged, pages.get(pages.size() - 2));
        SampleJournal.wipe(damaged, pages.get(pages.size() - 1));

        JournalRescue rescue = JournalRescue.run(damaged, saved);

        assertThat(eventsNamed(rescue.losses()))
                .isEqualTo(SampleJournal.EVENTS - rescue.saved().events())
                .isPositive();
        assertThat(SampleJournal.texts(saved, "SELECT count(*) FROM entity WHERE last_sequence_nr = 100"))
                .as("numbers that were given once are not given again")
                .containsExactly("20");
    }

    @ParameterizedTest
    @ValueSource(strings = {"Cart|", "Cart#2|"})
    void lost_events_that_a_snapshot_covers_are_marked_as_such(String place) throws IOException, SQLException {
        try (Connection connection = SampleJournal.connect(damaged);
                Statement statement = connection.createStatement()) {
            statement.execute("UPDATE snapshot SET persistence_id = '" + place + "' || substr(persistence_id, 6)");
        }
        SampleJournal.wipe(damaged, SampleJournal.pagesOf(whole, "event").get(0));

        JournalRescue rescue = JournalRescue.run(damaged, saved);

        assertThat(rescue.losses().toString().lines())
                .anyMatch(line -> line.endsWith("of [" + SampleJournal.id(1) + "], which a snapshot contains"))
                .anyMatch(line -> line.endsWith("of [" + SampleJournal.id(11) + "]"));
    }

    @Test
    void erasures_are_rescued() throws SQLException {
        recordErasure();

        JournalRescue.run(damaged, saved);

        assertThat(SampleJournal.texts(saved, "SELECT ordinal || ' ' || entity || ' ' || end_sequence_nr FROM erasure"))
                .containsExactly("2001 1 1048576");
        assertThat(SampleJournal.texts(saved, "SELECT ordinal FROM store")).containsExactly("2001");
    }

    @Test
    void an_erased_entity_whose_tombstone_is_lost_stays_erased() throws SQLException {
        recordErasure();

        JournalRescue rescue = JournalRescue.run(damaged, saved);

        assertThat(rescue.saved().events()).isEqualTo(SampleJournal.EVENTS - 100);
        assertThat(SampleJournal.texts(saved, "SELECT last_sequence_nr FROM entity WHERE entity = 1"))
                .containsExactly("1048576");
    }

    /** Adds an unfinished erasure of the first entity, as if the pages with its other changes were lost. */
    private void recordErasure() throws SQLException {
        try (Connection connection = SampleJournal.connect(damaged);
                Statement statement = connection.createStatement()) {
            statement.execute("INSERT INTO erasure VALUES (2001, 1, 1048576, 1700000003000, 0)");
        }
    }

    @Test
    void a_damaged_index_loses_no_row() throws IOException, SQLException {
        for (int page : SampleJournal.pagesOf(whole, "sqlite_autoindex_entity_1")) {
            SampleJournal.wipe(damaged, page);
        }

        JournalRescue.run(damaged, saved);

        for (String table : List.of("store", "entity", "event", "snapshot", "state")) {
            assertThat(missing(table)).as(table).isZero();
        }
    }

    @Test
    void lost_entity_rows_get_their_persistence_ids_from_the_index() throws IOException, SQLException {
        for (int page : SampleJournal.pagesOf(whole, "entity")) {
            SampleJournal.wipe(damaged, page);
        }

        JournalRescue rescue = JournalRescue.run(damaged, saved);

        assertThat(missing("entity (entity, persistence_id, slice, last_ordinal, last_sequence_nr)"))
                .isZero();
        assertThat(rescue.saved().events()).isEqualTo(SampleJournal.EVENTS);
    }

    @Test
    void entities_whose_ids_are_lost_keep_their_events_under_placeholder_ids() throws IOException, SQLException {
        for (String place : List.of("entity", "sqlite_autoindex_entity_1")) {
            for (int page : SampleJournal.pagesOf(whole, place)) {
                SampleJournal.wipe(damaged, page);
            }
        }

        JournalRescue rescue = JournalRescue.run(damaged, saved);

        assertThat(rescue.losses().toString()).contains("the persistence id of an entity, which is now [unknown|7]");
        assertThat(rescue.saved().events()).isEqualTo(SampleJournal.EVENTS);
    }

    @Test
    void the_remaining_part_of_a_truncated_file_is_rescued() throws IOException, SQLException {
        byte[] bytes = Files.readAllBytes(whole);
        Files.write(damaged, Arrays.copyOf(bytes, bytes.length / 2 + 100));

        JournalRescue rescue = JournalRescue.run(damaged, saved);

        assertThat(rescue.saved().events()).isBetween(500L, 1900L);
        assertThat(eventsNamed(rescue.losses()))
                .isEqualTo(SampleJournal.EVENTS - rescue.saved().events());
    }

    @Test
    void rows_that_exist_only_in_the_wal_are_rescued() throws IOException, SQLException {
        copyWhileOpen("DELETE FROM event WHERE ordinal = 2000", "UPDATE state SET revision = 99, payload = 'new'");
        SampleJournal.wipe(damaged, 1);

        JournalRescue rescue = JournalRescue.run(damaged, saved);

        assertThat(rescue.saved().events()).isEqualTo(SampleJournal.EVENTS - 1);
        assertThat(SampleJournal.texts(saved, "SELECT DISTINCT revision || payload FROM state"))
                .containsExactly("99new");
    }

    @Test
    void rows_after_a_damaged_wal_frame_are_rescued() throws IOException, SQLException {
        copyWhileOpen(
                "UPDATE snapshot SET timestamp = 4711 WHERE sequence_nr = 50",
                "UPDATE state SET revision = 99, payload = 'new'");
        try (RandomAccessFile log = new RandomAccessFile(damaged + "-wal", "rw")) {
            log.seek(32 + 24 + 100);
            log.write(new byte[500]);
        }

        JournalRescue rescue = JournalRescue.run(damaged, saved);

        assertThat(SampleJournal.texts(saved, "SELECT DISTINCT revision || payload FROM state"))
                .containsExactly("99new");
        assertThat(rescue.saved().events()).isEqualTo(SampleJournal.EVENTS);
    }

    /** However a page is corrupted, the other pages are still read and no spurious row appears. */
    @Test
    @Tag("slow")
    void random_corruption_of_any_page_produces_no_spurious_rows() throws IOException, SQLException {
        int pages = (int) (Files.size(whole) / 4096);
        Random random = new Random(17);
        for (int page = 1; page <= pages; page += 1 + random.nextInt(pages / 10)) {
            Files.deleteIfExists(saved);
            byte[] bytes = Files.readAllBytes(whole);
            byte[] noise = new byte[random.nextInt(4096)];
            random.nextBytes(noise);
            System.arraycopy(noise, 0, bytes, (page - 1) * 4096 + random.nextInt(4096 - noise.length), noise.length);
            Files.write(damaged, bytes);

            JournalRescue rescue = JournalRescue.run(damaged, saved);

            String which = "page " + page + " of " + pages;
            assertThat(rescue.saved().events()).as(which).isGreaterThan(SampleJournal.EVENTS - 100);
            assertThat(SampleJournal.texts(
                            saved,
                            "ATTACH '" + whole + "' AS whole",
                            "SELECT count(*) FROM event AS saved JOIN whole.event AS former USING (ordinal)"
                                    + " WHERE saved.entity = former.entity AND saved.sequence_nr = former.sequence_nr"))
                    .as(which)
                    .containsExactly(String.valueOf(rescue.saved().events()));
        }
    }

    @Test
    void deleted_events_do_not_come_back() throws SQLException, IOException {
        try (Connection connection = SampleJournal.connect(damaged);
                Statement statement = connection.createStatement()) {
            statement.execute("UPDATE event SET previous = 0, payload = NULL WHERE ordinal = 1001");
            statement.execute("DELETE FROM event WHERE ordinal < 1001 AND entity = 1");
        }
        SampleJournal.wipe(damaged, 1);

        JournalRescue rescue = JournalRescue.run(damaged, saved);

        assertThat(rescue.saved().events()).isEqualTo(SampleJournal.EVENTS - 51);
        assertThat(eventsNamed(rescue.losses())).isZero();
    }

    @Test
    void the_gap_before_a_silent_tombstone_is_kept() throws SQLException {
        try (Connection connection = SampleJournal.connect(damaged);
                Statement statement = connection.createStatement()) {
            statement.execute("UPDATE event SET previous = 0, payload = NULL WHERE ordinal = 981");
            statement.execute("UPDATE event SET payload = NULL, adapter_manifest = '" + Tombstones.SILENT
                    + "' WHERE ordinal = 1001");
            statement.execute("DELETE FROM event WHERE ordinal < 981 AND entity = 1");
        }

        JournalRescue rescue = JournalRescue.run(damaged, saved);

        assertThat(SampleJournal.texts(saved, "SELECT ordinal FROM event WHERE payload IS NULL ORDER BY ordinal"))
                .containsExactly("981", "1001");
        assertThat(eventsNamed(rescue.losses())).isZero();
    }

    @Test
    @Tag("slow")
    void a_node_continues_on_a_rescued_journal() throws IOException, SQLException {
        Path journal = folder.resolve("journal.db");
        onNode(journal, (system, probe) -> {
            ActorRef ledger = system.actorOf(Ledger.props("a", probe.getRef()));
            probe.expectMsgEquals(new Ledger.Recovered(List.of()));
            for (String entry : List.of("one", "two")) {
                ledger.tell(entry, ActorRef.noSender());
                probe.expectMsgEquals(new Ledger.Stored(entry));
            }
        });
        String identity = SqliteFile.check(journal);
        SampleJournal.wipe(journal, 1);

        JournalRescue.run(journal, saved);

        assertThat(SqliteFile.check(saved)).isEqualTo(identity);
        onNode(saved, (system, probe) -> {
            ActorRef ledger = system.actorOf(Ledger.props("a", probe.getRef()));
            probe.expectMsgEquals(new Ledger.Recovered(List.of("one", "two")));
            ledger.tell("three", ActorRef.noSender());
            probe.expectMsgEquals(new Ledger.Stored("three"));
        });
    }

    @Test
    void a_file_without_journal_data_is_rejected_and_no_output_is_created() throws IOException, SQLException {
        Path foreign = SampleJournal.foreign(folder.resolve("foreign.db"));
        Path text = Files.writeString(folder.resolve("text.db"), "no database, whatever one calls it. ".repeat(1000));
        Path empty = Files.createFile(folder.resolve("empty.db"));
        Path unused = folder.resolve("unused.db");
        SqliteFile.check(unused);

        assertRefused(foreign, "is a SQLite database of another application");
        assertRefused(text, "no journal data can be read in");
        assertRefused(empty, "is empty, so it is not a journal");
        assertRefused(unused, "no journal data can be read in");
        assertRefused(folder.resolve("absent.db"), "there is no file");
        assertRefused(folder, "is not a file");
    }

    @Test
    void a_rescue_does_not_overwrite_an_existing_file() throws IOException {
        Files.writeString(saved, "theirs");

        assertThatIllegalArgumentException()
                .isThrownBy(() -> JournalRescue.run(damaged, saved))
                .withMessage("[" + saved + "] already exists; choose another name");

        assertThat(saved).hasContent("theirs");
    }

    private void assertRefused(Path file, String why) throws IOException {
        List<Path> before = files();

        assertThatIllegalArgumentException()
                .isThrownBy(() -> JournalRescue.run(file, saved))
                .withMessageContaining(why);

        assertThat(files()).isEqualTo(before);
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.sorted().toList();
        }
    }

    /**
     * Applies the changes and copies the open journal with its WAL, which still holds them, as it would while nodes
     * run.
     */
    private void copyWhileOpen(String... changes) throws SQLException, IOException {
        try (Connection connection = SampleJournal.connect(whole);
                Statement statement = connection.createStatement()) {
            for (String change : changes) {
                statement.execute(change);
            }
            Files.delete(damaged);
            Files.copy(whole, damaged);
            Files.copy(Path.of(whole + "-wal"), Path.of(damaged + "-wal"));
        }
    }

    /** Returns the number of rows of a table that are missing, altered or spurious after the rescue. */
    private long missing(String table) throws SQLException {
        String name = table.split(" ", -1)[0];
        String columns = table.equals(name) ? "*" : table.substring(name.length() + 2, table.length() - 1);
        String former = "SELECT " + columns + " FROM whole." + name;
        String present = "SELECT " + columns + " FROM main." + name;
        return Long.parseLong(SampleJournal.texts(
                        saved,
                        "ATTACH '" + whole + "' AS whole",
                        "SELECT (SELECT count(*) FROM (" + former + " EXCEPT " + present + "))"
                                + " + (SELECT count(*) FROM (" + present + " EXCEPT " + former + "))")
                .get(0));
    }

    /** Returns the total number of events in report lines such as "events 5 to 7 of". */
    private static long eventsNamed(RescueLosses losses) {
        return losses.toString()
                .lines()
                .map(String::strip)
                .filter(line -> line.startsWith("events "))
                .map(line -> line.split(" ", -1))
                .mapToLong(words -> Long.parseLong(words[3]) - Long.parseLong(words[1]) + 1)
                .sum();
    }

    private interface Use {
        void by(ActorSystem system, TestKit probe);
    }

    private static void onNode(Path journal, Use use) {
        ActorSystem system =
                ActorSystem.create("muster", SqliteConfig.on(journal).withFallback(ConfigFactory.load()));
        try {
            use.by(system, new TestKit(system));
        } finally {
            TestKit.shutdownActorSystem(system);
        }
    }
}
