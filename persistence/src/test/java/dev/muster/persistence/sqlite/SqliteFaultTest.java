package dev.muster.persistence.sqlite;

import static dev.muster.persistence.sqlite.LockMessages.LOCKED_BY_THIS_PROCESS;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import dev.muster.persistence.Ledger;
import dev.muster.persistence.health.StoreFault;
import dev.muster.persistence.health.StoreFault.Kind;
import dev.muster.persistence.health.StoreHealth;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a node's errors and health while its journal file is not writable, and its recovery afterward. */
@Tag("real-time")
@Tag("extended")
class SqliteFaultTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    Path folder;

    private Path file;
    private ActorSystem system;
    private TestKit probe;

    @BeforeEach
    void start() {
        file = folder.resolve("data/journal.db");
        system = ActorSystem.create(
                "muster",
                SqliteConfig.on(file)
                        .withValue("muster.persistence.sqlite.busy-timeout", ConfigValueFactory.fromAnyRef("300ms"))
                        .withFallback(ConfigFactory.load()));
        probe = new TestKit(system);
    }

    @AfterEach
    void stop() {
        TestKit.shutdownActorSystem(system);
    }

    @Test
    void a_locked_file_fails_writes_and_becomes_healthy_again_without_traffic() throws SQLException {
        ActorRef ledger = recovered("a", List.of());
        try (Connection other = connect();
                Statement statement = other.createStatement()) {
            statement.execute("BEGIN IMMEDIATE");

            ledger.tell("lost", ActorRef.noSender());

            assertThat(failure()).hasMessageContaining(LOCKED_BY_THIS_PROCESS);
            assertThat(StoreHealth.of(system).faults())
                    .singleElement()
                    .returns(Kind.LOCKED, StoreFault::kind)
                    .extracting(StoreFault::sentence)
                    .asString()
                    .contains(LOCKED_BY_THIS_PROCESS);
            statement.execute("ROLLBACK");
        }

        awaitHealth();
        store(recovered("a", List.of()), "kept");
    }

    @Test
    void a_file_that_is_unusable_at_startup_is_used_once_it_becomes_usable() throws IOException {
        Files.createDirectories(file);

        system.actorOf(Ledger.props("a", probe.getRef()));

        assertThat(failure()).hasMessageContaining("is a directory");
        Files.delete(file);
        awaitHealth();
        store(recovered("a", List.of()), "kept");
    }

    @Test
    void a_damaged_page_fails_the_affected_entity_and_raises_a_store_fault() throws Exception {
        store(recovered("healthy", List.of()), "one");
        ActorRef large = recovered("damaged", List.of());
        store(large, "x".repeat(200_000));
        probe.watch(large);
        system.stop(large);
        probe.expectTerminated(large);
        stop();
        damagePagesOf("event");
        start();

        system.actorOf(Ledger.props("damaged", probe.getRef()));

        assertThat(failure()).hasMessageContaining("is corrupt or not a SQLite database; stop all nodes");
        assertThat(StoreHealth.of(system).faults()).singleElement().returns(Kind.DAMAGED, StoreFault::kind);
    }

    @Test
    void moving_the_directory_away_fails_writes_until_it_is_moved_back() throws IOException {
        ActorRef ledger = recovered("a", List.of());
        store(ledger, "before");
        Path away = Files.move(file.getParent(), folder.resolve("away"));

        ledger.tell("lost", ActorRef.noSender());

        assertThat(failure()).hasMessageContaining("was moved or deleted while this node is using it; put it back");
        assertThat(StoreHealth.of(system).faults())
                .singleElement()
                .returns(Kind.UNAVAILABLE, StoreFault::kind)
                .extracting(StoreFault::sentence)
                .asString()
                .contains("was moved or deleted");
        assertThat(file.getParent()).doesNotExist();
        Files.move(away, file.getParent());
        awaitHealth();
        store(recovered("a", List.of("before")), "after");
    }

    @Test
    void a_replaced_file_is_not_used_even_if_it_is_a_copy() throws Exception {
        ActorRef ledger = recovered("a", List.of());
        store(ledger, "before");
        Path copy = folder.resolve("copy.db");
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            statement.execute("VACUUM INTO '" + copy + "'");
        }
        byte[] copied = Files.readAllBytes(copy);
        Files.move(copy, file, StandardCopyOption.REPLACE_EXISTING);

        assertThat(StoreHealth.of(system).faults())
                .extracting(StoreFault::sentence)
                .first()
                .asString()
                .contains("was replaced while");
        ledger.tell("lost", ActorRef.noSender());
        assertThat(failure()).hasMessageContaining("was replaced while this node is using it; put the original");
        system.actorOf(Ledger.props("b", probe.getRef()));
        assertThat(failure()).hasMessageContaining("was replaced while");

        assertThat(file).hasBinaryContent(copied);
    }

    @Test
    void deleting_the_wal_of_an_open_file_fails_writes() throws IOException {
        ActorRef ledger = recovered("a", List.of());
        store(ledger, "before");
        Files.delete(Path.of(file + "-wal"));

        ledger.tell("lost", ActorRef.noSender());

        assertThat(failure())
                .hasMessageContaining("has lost its companion file [" + file + "-wal], which was moved or deleted");
    }

    private Connection connect() throws SQLException {
        return DriverManager.getConnection("jdbc:sqlite:" + file);
    }

    private void damagePagesOf(String table) throws SQLException, IOException {
        long root;
        long pageBytes;
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            root = number(statement, "SELECT rootpage FROM sqlite_master WHERE name = '" + table + "'");
            pageBytes = number(statement, "PRAGMA page_size");
        }
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.seek((root - 1) * pageBytes);
            bytes.write(new byte[(int) pageBytes]);
        }
    }

    private static long number(Statement statement, String sql) throws SQLException {
        try (ResultSet row = statement.executeQuery(sql)) {
            row.next();
            return row.getLong(1);
        }
    }

    private ActorRef recovered(String id, List<String> entries) {
        ActorRef ledger = system.actorOf(Ledger.props(id, probe.getRef()));
        probe.expectMsgEquals(new Ledger.Recovered(entries));
        return ledger;
    }

    private void store(ActorRef ledger, String entry) {
        ledger.tell(entry, ActorRef.noSender());
        probe.expectMsgEquals(new Ledger.Stored(entry));
    }

    private Throwable failure() {
        return probe.expectMsgClass(PATIENCE, Ledger.Failed.class).cause();
    }

    private void awaitHealth() {
        probe.awaitAssert(PATIENCE, () -> {
            assertThat(StoreHealth.of(system).faults()).isEmpty();
            return null;
        });
    }
}
