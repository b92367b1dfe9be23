package dev.muster.runtime.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.datastax.oss.driver.api.core.CqlSession;
import dev.muster.cassandra.CassandraServer;
import dev.muster.cassandra.SharedCassandraServer;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.cassandra.SchemaCommand;
import dev.muster.persistence.ctl.RestoredCommand;
import dev.muster.persistence.sqlite.rescue.JournalCommand;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.View;
import dev.muster.runtime.consumer.EventConsumer;
import dev.muster.runtime.consumer.Sql;
import dev.muster.runtime.coordination.Lock;
import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.FeedPosition;
import dev.muster.sharding.LivePublisher;
import dev.muster.sharding.Request;
import dev.muster.sharding.Update;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.ds.PGSimpleDataSource;
import org.sqlite.SQLiteDataSource;

/** Restores an older backup of each store under an application whose receivers outlast the restore. */
@Tag("real-time")
class RestoreTest {
    private static final Duration PATIENCE = Duration.ofSeconds(90);

    private static final View<Size> ORDERS = View.ofEvents(
                    "orders", Order.class, Size.class, (id, lines) -> Optional.of(new Size(lines)))
            .index(Size::lines);
    private static final View<Size> LEDGERS = View.ofState(
                    "ledgers",
                    Ledger.class,
                    Size.class,
                    (id, ledger) -> Optional.of(new Size(ledger.lines().size())))
            .index(Size::lines);

    @TempDir
    private Path directory;

    private final SQLiteDataSource projection = new SQLiteDataSource();

    /** A receiver that drops the keys it has seen. */
    private final Map<String, EntityEvent<Order.Added>> mails = new ConcurrentHashMap<>();

    record Size(int lines) {}

    static final class Order extends EventSourcedEntity<Order, Integer, Order.Added> {
        record Add(String line) implements Request<Order, Void> {}

        record Added(String line) {}

        Order() {
            super(0);
            on(
                    Add.class,
                    add -> persist(new Added(add.line()))
                            .thenSend(entity(Ledger.class, "outbox"), new Ledger.Note(add.line()))
                            .thenDone());
        }

        @Override
        protected Integer apply(Integer lines, Added added) {
            return lines + 1;
        }
    }

    static final class Ledger extends DurableEntity<Ledger, Ledger.Lines> {
        record Lines(List<String> lines) {}

        record Note(String line) implements Request<Ledger, Void> {}

        record Get() implements Request<Ledger, Lines> {}

        Ledger() {
            super(new Lines(List.of()));
            on(
                    Note.class,
                    note -> save(new Lines(Stream.concat(state().lines().stream(), Stream.of(note.line()))
                                    .toList()))
                            .thenDone());
            onQuery(Get.class, get -> reply(state()));
        }
    }

    private interface Procedure {
        Node.Builder configure(Node.Builder node);

        void backUp() throws IOException;

        /** Returns the options of the command that records the restore. */
        List<String> restore() throws IOException;
    }

    @BeforeEach
    void createProjection() throws SQLException {
        projection.setUrl("jdbc:sqlite:" + directory.resolve("projection.db")
                + "?journal_mode=WAL&synchronous=OFF&transaction_mode=IMMEDIATE&busy_timeout=30000");
        execute("CREATE TABLE line (text TEXT)");
    }

    @Test
    @Tag("slow")
    void each_event_after_a_restore_of_sqlite_takes_effect_once() throws Exception {
        checkRestore(new Sqlite(), /* isDetected= */ true);
    }

    @Test
    @Tag("slow")
    void each_event_after_a_restore_of_postgresql_takes_effect_once() throws Exception {
        checkRestore(new Postgresql(), /* isDetected= */ true);
    }

    @Test
    void a_dump_is_refused_on_another_server_although_its_table_has_the_same_id() throws Exception {
        Postgresql store = new Postgresql();
        start(store).close();

        try (Connection connection = DriverManager.getConnection(store.url);
                Statement statement = connection.createStatement()) {
            assertThat(statement.executeUpdate("UPDATE muster.log_cursor SET position = 1 WHERE name LIKE 'server %'"))
                    .isEqualTo(1);
        }

        assertThatThrownBy(() -> start(store)).hasMessageContaining("ctl restored");
    }

    @Test
    @Tag("slow")
    void each_event_after_a_restore_of_cassandra_takes_effect_once() throws Exception {
        try (Cassandra cassandra = new Cassandra()) {
            checkRestore(cassandra, /* isDetected= */ false);
        }
    }

    @Test
    @Tag("slow")
    void a_consumer_stays_stalled_when_new_events_overtake_it_after_an_unrecorded_restore() throws Exception {
        Sqlite store = new Sqlite();
        try (Node node = start(store)) {
            add(node, "a", "kept");
        }
        Files.copy(store.journal, store.backup);
        try (Node node = start(store)) {
            add(node, "a", "lost");
            eventually(() -> assertThat(projected()).contains("lost"));
        }
        store.restore();

        try (Node node = start(store)) {
            awaitStall(node, "without muster ctl restored");
            for (int line = 0; line < 10; line++) {
                add(node, "a", "new");
            }
        }

        try (Node node = start(store)) {
            awaitStall(node, "was ahead of the store");
            assertThat(projected()).containsExactly("kept", "lost");
        }
    }

    @Test
    @Tag("slow")
    void a_restore_is_not_recorded_beside_a_running_node() {
        Sqlite store = new Sqlite();
        try (Node node = start(store)) {
            add(node, "a", "kept");

            assertThatThrownBy(() -> RestoredCommand.run(store.options, Map.of()))
                    .hasMessageContaining("is in use");
        }
    }

    private void checkRestore(Procedure store, boolean isDetected) throws Exception {
        long lostToken;
        FeedPosition lostPosition;
        try (Node node = start(store)) {
            add(node, "a", "kept-a");
            add(node, "b", "kept-b");
            awaitEffects(node, List.of("kept-a", "kept-b"), 2);
            awaitProjection(List.of("kept-a", "kept-b"));
            try (Lock held = node.locks().acquire("printer", PATIENCE)) {
                assertThat(held.isHeld()).isTrue();
                store.backUp();
            }
            add(node, "a", "lost-a");
            add(node, "c", "lost-c");
            try (Lock later = node.locks().acquire("printer", PATIENCE)) {
                lostToken = later.token();
            }
            awaitEffects(node, List.of("kept-a", "kept-b", "lost-a", "lost-c"), 3);
            awaitProjection(List.of("kept-a", "kept-b", "lost-a", "lost-c"));
            lostPosition = first(node.eventsOf(Order.class, "a")).position();
        }

        List<String> options = store.restore();
        if (isDetected) {
            assertThatThrownBy(() -> start(store).close())
                    .isInstanceOf(StartFailure.class)
                    .hasMessageContaining("muster ctl restored");
        }
        assertThat(RestoredCommand.run(options, Map.of()).text()).contains("Consumers: ledger, lines, mails.");

        try (Node node = start(store)) {
            add(node, "a", "new-a1");
            add(node, "a", "new-a2");
            add(node, "b", "new-b");
            List<String> stored = List.of("kept-a", "kept-b", "new-a1", "new-a2", "new-b");

            awaitEffects(node, stored, 2);
            awaitStall(node, "lost when a backup was restored");
            assertThat(projected()).doesNotContain("new-a1", "new-a2");
            try (Lock lock = node.locks().acquire("printer", PATIENCE)) {
                assertThat(lock.token()).isGreaterThan(lostToken);
            }
            checkFeed(node, lostPosition);
            assertThatThrownBy(() -> join(node.eventsOf(Order.class)
                            .after(mailOf("lost-a").offset())
                            .take(1)
                            .run(node.system())))
                    .hasMessageContaining("ahead of the store");

            rebuild(node.consumer("lines"), () -> execute("DELETE FROM line"));
            awaitProjection(stored);
            checkKeys(node);
        }
    }

    private static void checkFeed(Node node, FeedPosition lostPosition) throws IOException, InterruptedException {
        assertThat(first(node.eventsOf(Order.class, "a").after(lostPosition)))
                .isInstanceOfSatisfying(
                        Update.Gap.class, gap -> assertThat(gap.reason()).isEqualTo(Update.GapReason.UNKNOWN_POSITION));
        Update<Order.Added> kept = first(node.eventsOf(Order.class, "a").after(FeedPosition.START));
        assertThat(kept).isEqualTo(new Update.Item<>(kept.position(), new Order.Added("kept-a")));
        Update<Order.Added> next = first(node.eventsOf(Order.class, "a").after(kept.position()));
        assertThat(next).isEqualTo(new Update.Item<>(next.position(), new Order.Added("new-a1")));
        assertThat(first(node.eventsOf(Order.class, "a").after(kept.position().sequenceNr())))
                .isEqualTo(next);

        // A client cannot use the new epoch to read what the route excludes.
        HttpRequest fromStart = HttpRequest.newBuilder(node.webAddress().resolve("/later"))
                .header("Last-Event-ID", new FeedPosition(kept.position().epoch(), 0).toString())
                .build();
        try (Stream<String> lines = HttpClient.newHttpClient()
                .send(fromStart, HttpResponse.BodyHandlers.ofLines())
                .body()) {
            assertThat(lines.filter(line -> line.contains("\"line\"")).findFirst())
                    .get()
                    .asString()
                    .contains("new-a1");
        }
    }

    /** A second delivery of every event adds no key. */
    private void checkKeys(Node node) throws SQLException {
        assertThat(mailOf("new-a1").sequenceNr()).isEqualTo(mailOf("lost-a").sequenceNr());
        List<String> keysOfStoredEvents = Stream.of("kept-a", "kept-b", "new-a1", "new-a2", "new-b")
                .map(line -> mailOf(line).key())
                .toList();
        assertThat(mails).hasSize(7);

        rebuild(node.consumer("mails"), mails::clear);

        eventually(() -> assertThat(mails.keySet()).containsExactlyInAnyOrderElementsOf(keysOfStoredEvents));
    }

    private interface Cleanup {
        void run() throws SQLException;
    }

    private static void rebuild(EventConsumer consumer, Cleanup clearOutput) throws SQLException {
        join(consumer.reset());
        clearOutput.run();
        join(consumer.resume());
    }

    private Node start(Procedure store) {
        return store.configure(Node.named("shop"))
                .shards(8)
                .coordination()
                .entity(Order.class, Order::new)
                .entity(Ledger.class, Ledger::new)
                .web(
                        0,
                        (started, routes) -> routes.withPublicAccess()
                                .events(
                                        "/later",
                                        request -> ServerSentEvents.of(started.eventsOf(Order.class, "a")
                                                .after(1))))
                .view(ORDERS)
                .view(LEDGERS)
                .consumer(
                        "ledger",
                        Order.class,
                        (event, to) -> to.send(
                                Ledger.class,
                                "consumer",
                                new Ledger.Note(event.event().line())))
                .consumer("lines", Order.class, Sql.in(projection, (event, connection) -> {
                    try (PreparedStatement insert = connection.prepareStatement("INSERT INTO line VALUES (?)")) {
                        insert.setString(1, event.event().line());
                        insert.executeUpdate();
                    }
                }))
                .consumer(
                        "mails",
                        Order.class,
                        event -> CompletableFuture.completedFuture(mails.putIfAbsent(event.key(), event)))
                .start();
    }

    private static void add(Node node, String order, String line) {
        join(node.entity(Order.class, order).ask(new Order.Add(line), PATIENCE));
    }

    private void awaitEffects(Node node, List<String> lines, int orders) {
        eventually(() -> {
            for (String ledger : List.of("outbox", "consumer")) {
                assertThat(join(node.entity(Ledger.class, ledger).ask(new Ledger.Get()))
                                .lines())
                        .as(ledger)
                        .containsExactlyInAnyOrderElementsOf(lines);
            }
            assertThat(mails.values()).extracting(mail -> mail.event().line()).containsAll(lines);
            assertThat(sizesIn(node, LEDGERS)).containsExactly(lines.size(), lines.size());
            List<Integer> sizes = sizesIn(node, ORDERS);
            assertThat(sizes).hasSize(orders);
            assertThat(sizes.stream().mapToInt(size -> size).sum()).isEqualTo(lines.size());
        });
    }

    private void awaitProjection(List<String> lines) {
        eventually(() -> assertThat(projected()).containsExactlyInAnyOrderElementsOf(lines));
    }

    private static void awaitStall(Node node, String reason) {
        eventually(() -> assertThat(join(node.consumer("lines").stalledShares()))
                .anySatisfy(share -> assertThat(share.reason()).contains(reason)));
    }

    private static List<Integer> sizesIn(Node node, View<Size> view) {
        return join(node.view(view).ascending(Size::lines).page(10)).rows().stream()
                .map(row -> row.value().lines())
                .toList();
    }

    private EntityEvent<Order.Added> mailOf(String line) {
        return mails.values().stream()
                .filter(mail -> mail.event().line().equals(line))
                .findAny()
                .orElseThrow();
    }

    private List<String> projected() throws SQLException {
        List<String> lines = new ArrayList<>();
        try (Connection connection = projection.getConnection();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT text FROM line")) {
            while (rows.next()) {
                lines.add(rows.getString(1));
            }
        }
        return lines;
    }

    private void execute(String sql) throws SQLException {
        try (Connection connection = projection.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static <T> T first(LivePublisher<T> publisher) {
        List<T> received = new CopyOnWriteArrayList<>();
        CompletableFuture<Void> subscription = publisher.forEach(received::add);
        eventually(() -> assertThat(received).isNotEmpty());
        subscription.cancel(false);
        return received.get(0);
    }

    private static <T> T join(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(PATIENCE).ignoreExceptions().untilAsserted(assertion);
    }

    private static PostgresqlServer postgresql() {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        return PostgresqlServer.shared();
    }

    private final class Sqlite implements Procedure {
        private final Path data = directory.resolve("data");
        private final Path journal = data.resolve("journal.db");
        private final Path backup = directory.resolve("monday.db");
        private final List<String> options = List.of("--data", data.toString());

        @Override
        public Node.Builder configure(Node.Builder node) {
            return node.data(data);
        }

        @Override
        public void backUp() {
            JournalCommand.run(List.of("backup", backup.toString(), "--data", data.toString()), Map.of());
        }

        @Override
        public List<String> restore() throws IOException {
            for (String suffix : List.of("", "-wal", "-shm")) {
                Files.deleteIfExists(data.resolve("journal.db" + suffix));
            }
            Files.copy(backup, journal);
            return options;
        }
    }

    private final class Postgresql implements Procedure {
        private final PostgresqlServer server = postgresql();
        private final String url = server.createDatabase();
        private final Path dump = directory.resolve("monday.dump");

        @Override
        public Node.Builder configure(Node.Builder node) {
            return node.postgresql(url);
        }

        @Override
        public void backUp() throws IOException {
            Files.copy(server.dump(PostgresqlServer.databaseOf(url)), dump);
        }

        @Override
        public List<String> restore() {
            return List.of("--they-are-stopped", "--database", server.restore(dump, PostgresqlServer.databaseOf(url)));
        }
    }

    /** Copies the cells with their write times, as a snapshot does. The database of the views is not restored. */
    private static final class Cassandra implements Procedure, AutoCloseable {
        private final String keyspace =
                "restore_" + UUID.randomUUID().toString().substring(0, 8);
        private final PGSimpleDataSource views = new PGSimpleDataSource();
        private final String address;
        private final CqlSession session;
        private List<String> backup = List.of();

        Cassandra() throws IOException, InterruptedException {
            CassandraServer.findJavaIncompatibility().ifPresent(Assumptions::abort);
            views.setUrl(postgresql().createDatabase());
            address = SharedCassandraServer.findOrStart().address();
            String[] hostAndPort = address.split(":", -1);
            session = CqlSession.builder()
                    .addContactPoint(new InetSocketAddress(hostAndPort[0], Integer.parseInt(hostAndPort[1])))
                    .withLocalDatacenter(CassandraServer.DATACENTER)
                    .build();
            session.setSchemaMetadataEnabled(false);
            SchemaCommand.run(List.of("--apply", "--copies", "1", "--servers", address, "--keyspace", keyspace));
        }

        @Override
        public Node.Builder configure(Node.Builder node) {
            return node.cassandra(CassandraServer.DATACENTER, address)
                    .settings(Map.of(CassandraDatabase.KEYSPACE_SETTING, keyspace))
                    .viewDatabase(views);
        }

        @Override
        public void backUp() {
            backup = CassandraDump.statementsOf(CassandraDump.dump(session, keyspace, List.of()));
        }

        /** Also records a loss, as a node does that keeps running. */
        @Override
        public List<String> restore() {
            String tables = "SELECT table_name FROM system_schema.tables WHERE keyspace_name = '" + keyspace + "'";
            CassandraDump.execute(session, tables)
                    .forEach(
                            table -> CassandraDump.execute(session, "TRUNCATE " + keyspace + "." + table.getString(0)));
            CassandraDump.restore(session, keyspace, backup);
            CassandraDump.execute(
                    session, "INSERT INTO " + keyspace + ".store (name) VALUES ('detected_loss') IF NOT EXISTS");
            return List.of("--they-are-stopped", "--servers", address, "--keyspace", keyspace);
        }

        @Override
        public void close() {
            try (session) {
                CassandraDump.execute(session, "DROP KEYSPACE " + keyspace);
            }
        }
    }
}
