package dev.muster.persistence;

import static dev.muster.persistence.EnvelopeStubSerializer.Entry.BOOKKEEPING;
import static dev.muster.persistence.EnvelopeStubSerializer.Entry.EVENT;
import static dev.muster.persistence.reading.JournalGenerations.SPAN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigValueFactory;
import dev.muster.membership.store.StateFence;
import dev.muster.persistence.copy.CopyCommand;
import dev.muster.persistence.plugin.SliceStripe;
import dev.muster.persistence.postgresql.PostgresqlStore;
import dev.muster.persistence.postgresql.TestPostgresql;
import dev.muster.persistence.postgresql.connection.PostgresqlSchema;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.persistence.postgresql.connection.StartupCheck;
import dev.muster.persistence.reading.ConsumerLog;
import dev.muster.persistence.reading.StoreReader.IdSource;
import dev.muster.persistence.sqlite.SqliteConfig;
import dev.muster.persistence.sqlite.SqliteFile;
import dev.muster.persistence.sqlite.SqliteStore;
import dev.muster.persistence.sqlite.rescue.JournalCommand;
import dev.muster.persistence.store.DatabaseStore;
import dev.muster.persistence.store.SerializedValue;
import dev.muster.persistence.store.States;
import dev.muster.persistence.view.ChangeLog;
import dev.muster.persistence.view.ViewRows;
import dev.muster.postgresql.PostgresqlServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(value = 3, unit = TimeUnit.MINUTES)
@Tag("real-time")
@Tag("extended")
class CopyCommandTest {
    private static final String ODD_ID = "Cart|Zoë\0'|";
    private static final List<String> JOURNALS = List.of(
            "Cart|kept",
            "Cart|trimmed",
            "Cart|erased",
            "Cart|silent",
            "Cart|half",
            "Cart|hole",
            ODD_ID,
            "$agenda|Cart",
            "muster own");
    private static final List<String> STATES = List.of("Flag|set", "Flag|deleted", "Flag|unwritten");
    private static final List<String> SNAPSHOTS = List.of("Cart|trimmed", "Cart#2|trimmed");

    @TempDir
    static Path samples;

    private static String url;
    private static int schemaCount;

    @TempDir
    Path data;

    private Path file;
    private String schema;

    @BeforeAll
    static void writeSampleStore() throws SQLException {
        url = TestPostgresql.server().createDatabase();
        Path sample = samples.resolve("journal.db");
        ActorSystem system = PluginFixture.start(SqliteConfig.on(sample));
        try {
            List<JournalClient> clients = JOURNALS.stream()
                    .map(id -> JournalClient.recovered(system, id))
                    .toList();
            clients.forEach(client -> client.write(1, List.of(BOOKKEEPING, "two", EVENT)));
            clients.forEach(client -> client.write(4, List.of("four", BOOKKEEPING)));
            clients.get(1).deleteTo(3);
            clients.get(2).deleteTo(5);
            clients.get(3).deleteTo(1);
            clients.get(0).write(6, List.of("last"));

            DatabaseStore store = SqliteStore.of(system);
            SerializedValue value = SerializedValue.serialize(SerializationExtension.get(system), "value");
            SNAPSHOTS.forEach(id -> store.snapshots()
                    .save(new SnapshotMetadata(id, 2, 77), value, value)
                    .join());
            States states = store.states();
            List<StateFence> fences = STATES.stream()
                    .map(id -> states.acquireFence(id).join().fence())
                    .toList();
            states.write("Flag|set", fences.get(0), 1, value).join();
            states.write("Flag|deleted", fences.get(1), 1, value).join();
            states.write("Flag|deleted", fences.get(1), 2, SerializedValue.ABSENT)
                    .join();
        } finally {
            PluginFixture.stop(system);
        }
        String of = " AND entity = (SELECT entity FROM entity WHERE persistence_id = ";
        // A deletion that stopped after its first batch, and an event that a rescue could not read.
        execute(
                "jdbc:sqlite:" + sample,
                "UPDATE event SET payload = NULL, serializer_id = NULL, serializer_manifest = NULL WHERE sequence_nr = 4"
                        + of + "'Cart|half')");
        execute(
                "jdbc:sqlite:" + sample,
                "UPDATE event SET previous = previous - 1 WHERE sequence_nr = 3" + of + "'Cart|hole')");
        execute("jdbc:sqlite:" + sample, "DELETE FROM event WHERE sequence_nr = 2" + of + "'Cart|hole')");
    }

    @BeforeEach
    void chooseSourceAndTarget() throws IOException {
        file = Files.copy(samples.resolve("journal.db"), data.resolve("journal.db"));
        schema = "copy" + ++schemaCount;
    }

    @Test
    void the_copy_of_a_journal_with_views_rejects_their_offsets() {
        ActorSystem sqlite = PluginFixture.start(SqliteConfig.on(file));
        Map<IdSource, String> offsets = new EnumMap<>(IdSource.class);
        try {
            for (IdSource source : IdSource.values()) {
                offsets.put(
                        source,
                        SqliteStore.of(sqlite).changeLog().begin("Cart", source).join());
            }
            new StoreWriter(SqliteStore.of(sqlite), "Cart|followed").write(1);
        } finally {
            PluginFixture.stop(sqlite);
        }

        copy();

        ActorSystem postgresql = PluginFixture.start(TestPostgresql.on(url)
                .withValue(PostgresqlSettings.ROOT + ".schema", ConfigValueFactory.fromAnyRef(schema)));
        try {
            ChangeLog changes = PostgresqlStore.of(postgresql).changeLog();
            offsets.forEach((source, offset) -> assertThatThrownBy(() -> StoreWriter.await(
                            changes.follow("Cart", source, offset).next()))
                    .hasCauseInstanceOf(ChangeLog.InvalidOffsetException.class));
        } finally {
            PluginFixture.stop(postgresql);
        }
    }

    @Test
    void the_copy_has_the_same_data_and_continues_from_every_stored_offset() throws IOException {
        ActorSystem sqlite = PluginFixture.start(SqliteConfig.on(Files.copy(file, data.resolve("reference.db"))));
        copy();
        ActorSystem postgresql = PluginFixture.start(TestPostgresql.on(url)
                .withValue(PostgresqlSettings.ROOT + ".schema", ConfigValueFactory.fromAnyRef(schema)));
        try {
            assertThat(JournalClient.unrecovered(postgresql, "Cart|erased").refusal(6))
                    .isInstanceOf(FencedException.class);
            assertThat(contents(PostgresqlStore.of(postgresql), postgresql))
                    .isEqualTo(contents(SqliteStore.of(sqlite), sqlite));

            List<EntityEvent<Object>> original = readUntil("last", sqlite, EventOffset.START);
            JournalClient.recovered(postgresql, "Cart|erased", 5).write(6, List.of("new"));
            for (int read = 0; read <= original.size(); read++) {
                EventOffset offset =
                        read == 0 ? EventOffset.START : original.get(read - 1).offset();
                List<EntityEvent<Object>> rest = readUntil("new", postgresql, offset);
                // Only SQLite's log has bookkeeping entries, and the rows of an unfinished deletion.
                assertThat(describe(rest.subList(0, rest.size() - 1)))
                        .isEqualTo(describe(original.subList(read, original.size()).stream()
                                .filter(event -> event.isGap() || !event.event().equals(BOOKKEEPING))
                                .filter(event ->
                                        event.isGap() || !event.persistenceId().equals("Cart|half"))
                                .toList()));
            }
        } finally {
            PluginFixture.stop(sqlite);
            PluginFixture.stop(postgresql);
        }
    }

    @Test
    void views_are_left_to_be_rebuilt() throws SQLException {
        ActorSystem sqlite = PluginFixture.start(SqliteConfig.on(file));
        try {
            ViewRows.tableWith(SqliteStore.of(sqlite).viewStore().orElseThrow(), ViewRows.row("a", 1, "A"));
        } finally {
            PluginFixture.stop(sqlite);
        }

        copy();

        ActorSystem postgresql = PluginFixture.start(TestPostgresql.on(url)
                .withValue(PostgresqlSettings.ROOT + ".schema", ConfigValueFactory.fromAnyRef(schema)));
        try {
            assertThat(PostgresqlStore.of(postgresql)
                            .viewStore()
                            .orElseThrow()
                            .listTables()
                            .join())
                    .isEmpty();
        } finally {
            PluginFixture.stop(postgresql);
        }
    }

    @Test
    void an_erasure_keeps_its_position_in_the_log() throws SQLException {
        ActorSystem sqlite = PluginFixture.start(SqliteConfig.on(file));
        try {
            new StoreWriter(SqliteStore.of(sqlite), "Cart|kept").erase();
        } finally {
            PluginFixture.stop(sqlite);
        }

        copy();

        assertThat(count(
                        url, schema + ".log, " + schema + ".store WHERE nrs = '{-1048576}' AND position = imported_to"))
                .isOne();
        assertThat(count(url, schema + ".announced_erasure WHERE erased_to = 1048576"))
                .isOne();
    }

    @Test
    void a_file_of_a_release_that_recorded_no_erasures_is_copied() throws SQLException {
        execute("jdbc:sqlite:" + file, "DROP TABLE erasure");

        assertThat(copy()).contains("verified it: 32 journal entries of 9 entities");
    }

    @Test
    void a_consumer_gets_the_same_erasures_from_the_copy() throws SQLException {
        ActorSystem sqlite = PluginFixture.start(SqliteConfig.on(file));
        try {
            for (String id : List.of("User|reborn", "User|former", "User|gone")) {
                JournalClient client = JournalClient.recovered(sqlite, id);
                client.write(1, List.of("secret", "secret"));
                client.deleteTo(SPAN);
            }
            JournalClient.recovered(sqlite, "User|reborn", SPAN).write(SPAN + 1, List.of("last"));
        } finally {
            PluginFixture.stop(sqlite);
        }
        // Earlier releases record no erasure.
        execute(
                "jdbc:sqlite:" + file,
                "DELETE FROM erasure WHERE entity = (SELECT entity FROM entity WHERE persistence_id = 'User|former')");

        copy();

        ActorSystem postgresql = PluginFixture.start(TestPostgresql.on(url)
                .withValue(PostgresqlSettings.ROOT + ".schema", ConfigValueFactory.fromAnyRef(schema)));
        try {
            assertThat(followUsers(postgresql, true))
                    .containsExactly(
                            "User|reborn erased to " + SPAN,
                            "User|former erased to " + SPAN,
                            "User|gone erased to " + SPAN,
                            "User|reborn last");
            assertThat(followUsers(postgresql, false))
                    .containsExactly("User|reborn gap", "User|former gap", "User|gone gap", "User|reborn last");
        } finally {
            PluginFixture.stop(postgresql);
        }
    }

    @Test
    void repeating_a_finished_copy_changes_nothing() throws SQLException {
        assertThat(copy()).contains("verified it: 32 journal entries of 9 entities");
        StartupCheck.run(settings());
        execute(url, "DELETE FROM " + schema + ".state");

        assertThat(copy()).contains("was already copied");
        assertThat(count(url, schema + ".state")).isZero();
    }

    @Test
    void a_copied_file_rejects_nodes_and_writes_until_it_is_reactivated() throws SQLException {
        String identity = SqliteFile.check(file);
        long events = count("jdbc:sqlite:" + file, "event");
        copy();

        assertThatThrownBy(() -> SqliteFile.check(file))
                .hasMessageContainingAll("is retired", schema, "--reactivate")
                .hasMessageNotContaining(TestPostgresql.server().password());
        assertThatThrownBy(() -> execute("jdbc:sqlite:" + file, "UPDATE entity SET epoch = epoch + 1"))
                .hasMessageContaining("was copied to");
        run("--reactivate");
        assertThat(count("jdbc:sqlite:" + file, "sqlite_master WHERE name = 'is_backup'"))
                .isEqualTo(1);
        assertThat(SqliteFile.check(file)).isEqualTo(identity);
        assertThat(count("jdbc:sqlite:" + file, "event")).isEqualTo(events);
        execute("jdbc:sqlite:" + file, "UPDATE entity SET epoch = epoch + 1");
    }

    @Test
    void the_copy_of_a_backup_is_still_a_backup() throws SQLException {
        execute("jdbc:sqlite:" + file, "CREATE TABLE is_backup (unused INTEGER)");

        copy();

        assertThat(count(url, schema + ".log_cursor WHERE name = 'origin' AND position = 0"))
                .isEqualTo(1);
    }

    @Test
    void a_retired_file_can_be_checked_and_backed_up() {
        copy();
        String backup = data.resolve("backup.db").toString();

        assertThat(JournalCommand.run(List.of("check", file.toString()), Map.of())
                        .text())
                .contains("is intact");
        assertThat(JournalCommand.run(List.of("backup", backup, "--data", data.toString()), Map.of())
                        .text())
                .contains("is a backup");
    }

    @Test
    void refuses_to_report_success_for_a_file_that_was_reactivated() {
        copy();
        run("--reactivate");

        assertThatThrownBy(this::copy).hasMessageContaining("an earlier copy of this journal");
    }

    @Test
    void refuses_to_copy_a_retired_file_to_a_second_target() {
        copy();
        schema += "_second";

        assertThatThrownBy(this::copy).hasMessageContaining("is retired");
    }

    @Test
    void refuses_a_source_that_is_open() throws SQLException {
        try (Connection node = DriverManager.getConnection("jdbc:sqlite:" + file);
                Statement statement = node.createStatement()) {
            statement.execute("UPDATE entity SET epoch = epoch + 1");

            assertThatThrownBy(this::copy).hasMessageContaining("is in use");
        }
    }

    @Test
    void refuses_a_source_with_missing_rows() throws SQLException {
        execute("jdbc:sqlite:" + file, "DELETE FROM entity WHERE persistence_id = 'Cart|kept'");

        assertThatThrownBy(this::copy).hasMessageContaining("is damaged");
    }

    @Test
    void refuses_a_target_on_which_a_node_has_started_and_leaves_both_stores_usable() {
        StartupCheck.Result started = StartupCheck.run(settings());

        assertThatThrownBy(this::copy).hasMessageContaining("nodes have started on it");
        assertThat(StartupCheck.run(settings()).identity()).isEqualTo(started.identity());
        assertThat(SqliteFile.check(file)).isNotEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "&options=-c%20default_transaction_isolation=serializable"})
    void refuses_a_target_on_which_a_node_starts_just_before_the_tables_are_locked(String parameters)
            throws SQLException, InterruptedException {
        createTables();
        try (Connection node = DriverManager.getConnection(url);
                Statement statement = node.createStatement()) {
            node.setAutoCommit(false);
            statement.execute("INSERT INTO " + schema + ".writer VALUES (1, 0)");
            CompletableFuture<String> copy =
                    CompletableFuture.supplyAsync(() -> run("--to", url + parameters, "--schema", schema));
            while (!copy.isDone() && count(url, schema + ".store WHERE is_importing") == 0) {
                Thread.sleep(10);
            }
            assertThatThrownBy(() -> count("jdbc:sqlite:" + file + "?busy_timeout=0", "event"))
                    .hasMessageContaining("locked");
            node.commit();

            assertThatThrownBy(copy::join).hasMessageContaining("nodes have started on it");
        }
        assertThat(count(url, schema + ".store WHERE is_importing")).isZero();
    }

    @Test
    void a_copy_that_fails_verification_keeps_nodes_off_the_target_and_can_be_repeated() throws SQLException {
        createTables();
        createTrigger("BEGIN NEW.revision = 9; RETURN NEW; END", "TRIGGER fault BEFORE INSERT ON %s.state");

        assertThatThrownBy(this::copy).hasMessageContaining("Verification failed");
        assertThatThrownBy(() -> StartupCheck.run(settings())).hasMessageContaining("is being copied");
        assertThat(SqliteFile.check(file)).isNotEmpty();

        execute(url, "DROP FUNCTION " + schema + ".fault CASCADE");
        assertThat(copy()).startsWith("Copied");
    }

    @Test
    void a_copy_whose_commit_fails_after_the_file_was_retired_can_be_repeated() throws SQLException {
        createTables();
        createTrigger(
                "BEGIN RAISE 'no commit'; END",
                "CONSTRAINT TRIGGER fault AFTER UPDATE ON %s.log_cursor INITIALLY DEFERRED");

        assertThatThrownBy(this::copy).hasMessageContaining("no commit");
        assertThatThrownBy(() -> SqliteFile.check(file)).hasMessageContaining("is retired");

        execute(url, "DROP FUNCTION " + schema + ".fault CASCADE");
        assertThat(copy()).startsWith("Copied");
    }

    @Test
    void a_user_who_may_only_change_rows_can_copy_with_credentials_from_the_environment() throws SQLException {
        createTables();
        execute(
                url,
                "CREATE ROLE copier LOGIN PASSWORD 'for-copier'; GRANT USAGE ON SCHEMA %1$s TO copier; GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA %1$s TO copier"
                        .formatted(schema));
        String bareUrl = "jdbc:postgresql://127.0.0.1:"
                + TestPostgresql.server().port() + "/" + PostgresqlServer.databaseOf(url);
        Map<String, String> environment = Map.of(
                "MUSTER_DATA",
                data.toString(),
                "MUSTER_PERSISTENCE_POSTGRESQL_USER",
                "copier",
                "MUSTER_PERSISTENCE_POSTGRESQL_PASSWORD",
                "for-copier",
                "MUSTER_PERSISTENCE_POSTGRESQL_SCHEMA",
                schema);

        assertThat(CopyCommand.run(List.of("--to", bareUrl), environment).text())
                .startsWith("Copied");
    }

    @Test
    void names_an_id_that_is_too_long_for_postgresql() throws SQLException {
        execute(
                "jdbc:sqlite:" + file,
                "INSERT INTO state (persistence_id, epoch, revision, timestamp) VALUES ('Long|' || hex(zeroblob(1500)), 1, 0, 0)");

        assertThatThrownBy(this::copy).hasMessageContainingAll("Cannot copy [Long|000", "at most 2600 bytes");
    }

    @Test
    void rejects_invalid_arguments_without_repeating_a_password() {
        assertThatThrownBy(this::run)
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("usage:");
        assertThatThrownBy(() -> run("--to", url, "--reactivate")).hasMessageContaining("either --to or --reactivate");
        assertThatThrownBy(() -> run(url))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageNotContaining(TestPostgresql.server().password());
    }

    private String copy() {
        return run("--to", url, "--schema", schema);
    }

    private String run(String... arguments) {
        List<String> all = new ArrayList<>(List.of("--data", data.toString()));
        all.addAll(List.of(arguments));
        return CopyCommand.run(all, Map.of()).text();
    }

    private PostgresqlSettings settings() {
        return new PostgresqlSettings(url, "", "", null, schema, true, true, Duration.ofSeconds(60), 7);
    }

    private void createTables() throws SQLException {
        execute(url, PostgresqlSchema.script(schema));
    }

    private void createTrigger(String body, String definition) throws SQLException {
        execute(
                url,
                "CREATE FUNCTION " + schema + ".fault() RETURNS trigger LANGUAGE plpgsql AS $$" + body + "$$; CREATE "
                        + definition.replace("%s", schema) + " FOR EACH ROW EXECUTE FUNCTION " + schema + ".fault()");
    }

    /** Returns everything that a recovery would find. */
    private static List<Object> contents(DatabaseStore store, ActorSystem system) {
        List<Object> contents = new ArrayList<>();
        for (String id : JOURNALS) {
            contents.add(store.journalOf(id).acquireFence(1).join());
            store.journalOf(id)
                    .replay(1, Long.MAX_VALUE, Long.MAX_VALUE, event -> contents.add(List.of(event, event.timestamp())))
                    .join();
        }
        for (String id : STATES) {
            States.FencedState state = store.states().acquireFence(id).join();
            contents.add(List.of(state.fence().epoch(), state.fence().revision()));
            contents.add(state.state().deserialize(SerializationExtension.get(system)));
        }
        SNAPSHOTS.forEach(id -> contents.add(store.snapshots()
                .loadNewest(id, SnapshotSelectionCriteria.latest())
                .join()
                .map(found -> List.of(found, found.metadata().metadata()))
                .orElseThrow()));
        return contents;
    }

    private static List<EntityEvent<Object>> readUntil(String last, ActorSystem system, EventOffset after) {
        return EventLog.of(system)
                .events("Cart", Slices.ALL, after)
                .takeWhile(event -> event.isGap() || !event.event().equals(last), true)
                .runWith(Sink.seq(), system)
                .toCompletableFuture()
                .join();
    }

    private static List<String> followUsers(ActorSystem system, boolean includesErasures) {
        return ((ConsumerLog) EventLog.of(system))
                .follow(
                        new ConsumerLog.Selection("User", Slices.ALL, SliceStripe.ALL, includesErasures),
                        EventOffset.START)
                .map(item -> item.persistenceId() + " "
                        + (item.isGap()
                                ? "gap"
                                : item.event() instanceof ConsumerLog.Erasure
                                        ? "erased to " + item.sequenceNr()
                                        : item.event()))
                .takeWhile(item -> !item.endsWith("last"), true)
                .runWith(Sink.seq(), system)
                .toCompletableFuture()
                .join();
    }

    private static List<String> describe(List<EntityEvent<Object>> events) {
        return events.stream()
                .map(event -> event.key() + " " + event.storedAt() + " " + (event.isGap() ? "gap" : event.event()))
                .toList();
    }

    private static void execute(String jdbcUrl, String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(jdbcUrl);
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static long count(String jdbcUrl, String rows) throws SQLException {
        try (Connection connection = DriverManager.getConnection(jdbcUrl);
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT count(*) FROM " + rows)) {
            row.next();
            return row.getLong(1);
        }
    }
}
