package dev.muster.runtime.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.runtime.consumer.ConsumerTarget.BatchOutcome;
import dev.muster.sharding.EntityKit;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.URLEncoder;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the guarantees of an SQL consumer that hold on every supported database. Each subclass supplies one database.
 */
abstract class SqlConsumerContract {
    static final ShareId PART = new ShareId("orders|Order", 3);
    static final Executor NEW_THREAD = task -> new Thread(task).start();

    /** Entity ids that some character sets cannot store, or that some collations treat as equal. */
    private static final List<String> IDS = List.of(
            "ann",
            "Ann",
            "ann ",
            "ann  ",
            "ánn",
            "a\0b",
            "a\0c",
            "a",
            "a\n",
            "????",
            "Олег",
            "олег",
            "Иван",
            "订单",
            "😀",
            "😁",
            "ß",
            "ss",
            "\u0081",
            "\uFFFD",
            "'; --",
            "\\",
            "x".repeat(1000),
            "x".repeat(999) + "X",
            "订".repeat(341));

    private String url = "";

    /** Returns the JDBC URL of an empty database. */
    abstract String newDatabase() throws Exception;

    /**
     * Makes the database abort the connection's transaction, as can happen when a statement fails and the writer
     * catches the exception.
     */
    void loseTransaction(Connection connection) throws SQLException {
        execute(connection, "ROLLBACK");
    }

    @BeforeEach
    void createDatabase() throws Exception {
        url = newDatabase();
        execute("CREATE TABLE written (n INTEGER PRIMARY KEY)");
    }

    @Test
    void a_skipped_event_is_not_written_although_the_log_repeats_it() throws SQLException {
        ConsumerTarget<Integer> target = target(SqlConsumerContract::insert);
        handle(target, PART, events(1));

        target.storeAsHandled(batch(PART, open(target, PART), events(2), unlimited()))
                .toCompletableFuture()
                .join();

        assertThat(open(target, PART)).isEqualTo(events(2).get(0).offset());
        handle(target, PART, events(2, 3));
        assertThat(written()).containsExactly(1, 3);
    }

    @Test
    void every_id_is_written_once_although_the_log_repeats_its_events() throws SQLException {
        ConsumerTarget<Integer> target = target(SqlConsumerContract::insert);
        List<EntityEvent<Integer>> events = new ArrayList<>();
        for (int sequenceNr = 1; sequenceNr <= 2; sequenceNr++) {
            for (String id : IDS) {
                events.add(event(id, sequenceNr, events.size()));
            }
        }

        BatchOutcome first = handle(target, PART, events.subList(0, IDS.size() + 5));
        BatchOutcome repeated = handle(target, PART, events);

        assertThat(first.failure()).isNull();
        assertThat(repeated.failure()).isNull();
        assertThat(written()).hasSize(events.size());
    }

    @ParameterizedTest
    @ValueSource(strings = {"setSavepoint", "releaseSavepoint"})
    void an_id_with_an_accent_is_written_once_by_a_driver_that_lacks_a_savepoint_method(String missing)
            throws SQLException {
        DataSource database = (DataSource) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {DataSource.class},
                (proxy, method, arguments) -> without(missing, connect()));
        ConsumerTarget<Integer> target = new SqlTarget<>(NEW_THREAD, Sql.in(database, SqlConsumerContract::insert));

        BatchOutcome batchOutcome = handle(
                target,
                PART,
                List.of(event("René", 1, 1), event("rené", 1, 2), event("René", 1, 3), event("René", 2, 4)));

        assertThat(batchOutcome.failure()).isNull();
        assertThat(written()).containsExactly(1, 2, 4);
    }

    private Connection without(String missing, Connection connection) {
        return (Connection) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals(missing)) {
                        throw new SQLFeatureNotSupportedException(missing);
                    }
                    try {
                        return method.invoke(connection, arguments);
                    } catch (InvocationTargetException thrown) {
                        throw thrown.getCause();
                    }
                });
    }

    @Test
    void an_entity_type_name_may_contain_any_letters() throws SQLException {
        ConsumerTarget<Integer> target = target(SqlConsumerContract::insert);
        ShareId shareId = new ShareId("orders|Заказ\uD840\uDC00", 3);

        assertThat(handle(target, shareId, events(1, 2)).failure()).isNull();
        assertThat(handle(target, shareId, events(1, 2, 3)).failure()).isNull();
        assertThat(open(target, shareId)).isEqualTo(offset("17", 3));
        target.endRun(shareId.consumerKey()).toCompletableFuture().join();

        assertThat(written()).containsExactly(1, 2, 3);
        assertThat(numbers("SELECT share FROM muster_consumer")).isEmpty();
    }

    @Test
    void an_offset_of_any_length_is_read_back_and_leaves_no_rows_behind() throws SQLException {
        ConsumerTarget<Integer> target = target(SqlConsumerContract::insert);
        int number = 0;

        for (int length : List.of(2000, 2001, 3200, 3201, 4000, 50_000, 4001, 10)) {
            number++;
            EventOffset offset = new EventOffset("0123456".repeat(length).substring(number, number + length));
            BatchOutcome batchOutcome =
                    handle(target, PART, List.of(new EntityEvent<>("Order|17", number, Instant.EPOCH, offset, number)));

            assertThat(batchOutcome.failure()).isNull();
            assertThat(open(target, PART)).isEqualTo(offset);
        }
        assertThat(numbers("SELECT share FROM muster_consumer")).containsExactly(PART.index());
    }

    @Test
    void all_shares_start_and_write_at_the_same_time() throws SQLException {
        ConsumerTarget<Integer> target = target(SqlConsumerContract::insert);

        List<CompletableFuture<Void>> shares = IntStream.range(0, ShareId.SHARE_COUNT)
                .mapToObj(share -> CompletableFuture.runAsync(() -> writeLongOffsets(target, share), NEW_THREAD))
                .toList();
        shares.forEach(CompletableFuture::join);

        assertThat(written()).hasSize(ShareId.SHARE_COUNT * 2);
    }

    private static void writeLongOffsets(ConsumerTarget<Integer> target, int share) {
        ShareId shareId = new ShareId(PART.consumerKey(), share);
        for (int sequenceNr = 1; sequenceNr <= 2; sequenceNr++) {
            EntityEvent<Integer> event = event(share + "订".repeat(300), sequenceNr, share * 10 + sequenceNr);
            assertThat(handle(target, shareId, List.of(event)).failure()).isNull();
            assertThat(open(target, shareId)).isEqualTo(event.offset());
        }
    }

    @Test
    void only_one_of_two_nodes_writes_a_batch() throws SQLException {
        ConsumerTarget<Integer> target = target(SqlConsumerContract::insert);
        EventOffset stale = open(target, PART);
        handle(target, PART, events(1));

        BatchOutcome late = target.handleBatch(batch(PART, stale, events(1, 2), unlimited()))
                .toCompletableFuture()
                .join();

        assertThat(late.failure()).hasMessageContaining("another node has written");
        assertThat(written()).containsExactly(1);
    }

    @Test
    void a_connection_is_returned_in_the_commit_mode_that_it_had() throws SQLException {
        List<Boolean> changedModes = new ArrayList<>();
        for (boolean isAutoCommit : List.of(true, false)) {
            try (Connection pooled = connect()) {
                pooled.setAutoCommit(isAutoCommit);
                ConsumerTarget<Integer> target =
                        new SqlTarget<>(NEW_THREAD, Sql.in(lending(pooled), (event, connection) -> {
                            if (event.event() % 2 == 0) {
                                throw new SQLException("even");
                            }
                        }));

                handle(target, PART, events(isAutoCommit ? 1 : 3));
                changedModes.add(pooled.getAutoCommit() != isAutoCommit);
                handle(target, PART, events(isAutoCommit ? 2 : 4));
                changedModes.add(pooled.getAutoCommit() != isAutoCommit);
            }
        }

        assertThat(changedModes).containsOnly(false);
    }

    /** Returns a pool of one connection that resets nothing. */
    DataSource lending(Connection pooled) {
        Object lent = Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
                    try {
                        return method.getName().equals("close") ? null : method.invoke(pooled, arguments);
                    } catch (InvocationTargetException thrown) {
                        throw thrown.getCause();
                    }
                });
        return (DataSource) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {DataSource.class}, (proxy, method, arguments) -> lent);
    }

    @Test
    void rows_of_earlier_releases_are_found_and_keep_their_keys() throws SQLException {
        execute("CREATE TABLE muster_consumer (consumer VARCHAR(210) NOT NULL, share INTEGER NOT NULL,"
                + " log_offset VARCHAR(2000) NOT NULL, PRIMARY KEY (consumer, share))");
        execute("CREATE TABLE muster_consumed (consumer VARCHAR(210) NOT NULL, entity VARCHAR(250) NOT NULL,"
                + " sequence_nr BIGINT NOT NULL, PRIMARY KEY (consumer, entity))");
        execute("INSERT INTO muster_consumer VALUES ('orders|Order', 3, '41')");
        String longId = "é".repeat(200);
        for (String key : List.of(
                "Order|ann",
                "Order|René",
                NameShortener.hashName("Order|Ann"),
                NameShortener.shorten("Order|" + longId, 250))) {
            execute("INSERT INTO muster_consumed VALUES ('orders|Order', '" + key + "', 1)");
        }
        ConsumerTarget<Integer> target = target(SqlConsumerContract::insert);
        assertThat(open(target, PART)).isEqualTo(new EventOffset("41"));

        List<EntityEvent<Integer>> events = new ArrayList<>();
        for (String id : List.of("ann", "René", "Ann", longId, "Zoë")) {
            events.add(event(id, 1, events.size()));
            events.add(event(id, 2, events.size()));
        }
        BatchOutcome batchOutcome = handle(target, PART, events);

        assertThat(batchOutcome.failure()).isNull();
        assertThat(written()).containsExactly(1, 3, 5, 7, 8, 9);
        assertThat(numbers("SELECT sequence_nr FROM muster_consumed WHERE entity IN ('Order|René', 'Order|Zoë')"))
                .containsExactly(2, 2);
    }

    @Test
    void a_lost_transaction_is_reported_for_its_event_and_the_events_before_it_are_stored() throws SQLException {
        ConsumerTarget<Integer> target = target((event, connection) -> {
            insert(event, connection);
            if (event.event() == 3) {
                loseTransaction(connection);
            }
        });

        BatchOutcome inTheMiddle = handle(target, PART, events(1, 2, 3, 4));
        BatchOutcome atTheEnd = handle(target, PART, events(3));

        assertThat(inTheMiddle.handledCount()).isEqualTo(2);
        assertThat(inTheMiddle.failure()).hasMessageContainingAll("aborted the transaction", "ON CONFLICT");
        assertThat(atTheEnd.failure()).hasMessageContaining("aborted the transaction");
        assertThat(written()).containsExactly(1, 2);
        assertThat(open(target, PART)).isEqualTo(offset("17", 2));
    }

    @Test
    void the_kit_reports_a_lost_transaction_with_the_key_of_the_event() {
        EntityKit<Order> order = EntityKit.of(Order::new, "17");
        order.ask(new Order.Add(1));
        order.ask(new Order.Add(2));
        var kit = ConsumerKit.of(Order.class, Sql.in(database(), (event, connection) -> {
            if (event.sequenceNr() == 2) {
                loseTransaction(connection);
            }
        }));

        assertThatIllegalStateException()
                .isThrownBy(() -> kit.read(order))
                .withMessageContainingAll("[Order|17#2]", "aborted the transaction");
    }

    @Test
    void a_writer_can_ignore_a_duplicate_with_a_savepoint() throws SQLException {
        ConsumerTarget<Integer> target = target((event, connection) -> {
            Savepoint savepoint = connection.setSavepoint();
            try {
                insert(event, connection);
            } catch (SQLException duplicate) {
                connection.rollback(savepoint);
            }
        });

        BatchOutcome batchOutcome = handle(target, PART, List.of(event("é", 1, 7), event("é", 2, 7), event("é", 3, 8)));

        assertThat(batchOutcome.failure()).isNull();
        assertThat(written()).containsExactly(7, 8);
    }

    @Test
    void a_statement_that_commits_implicitly_does_not_skip_the_rest_of_the_batch() throws SQLException {
        ConsumerTarget<Integer> failing = target((event, connection) -> {
            if (event.event() == 2) {
                throw new SQLException("the disk is full");
            }
            insert(event, connection);
            execute(connection, "CREATE TABLE IF NOT EXISTS other (n INTEGER)");
        });

        BatchOutcome batchOutcome = handle(failing, PART, events(1, 2, 3));

        assertThat(batchOutcome.failure()).hasMessage("the disk is full");
        assertThat(open(failing, PART)).isEqualTo(offset("17", 1));
        assertThat(written()).containsExactly(1);
    }

    ConsumerTarget<Integer> target(Sql.Writer<Integer> writer) {
        return new SqlTarget<>(NEW_THREAD, Sql.in(database(), writer));
    }

    DataSource database() {
        return (DataSource) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {DataSource.class},
                (proxy, method, arguments) -> connect());
    }

    Connection connect() throws SQLException {
        return DriverManager.getConnection(url);
    }

    static EventOffset open(ConsumerTarget<Integer> target, ShareId shareId) {
        return target.readStartOffset(shareId, EventOffset.START, unlimited())
                .toCompletableFuture()
                .join();
    }

    static BatchOutcome handle(ConsumerTarget<Integer> target, ShareId shareId, List<EntityEvent<Integer>> events) {
        return target.handleBatch(batch(shareId, open(target, shareId), events, unlimited()))
                .toCompletableFuture()
                .join();
    }

    static EventBatch<Integer> batch(
            ShareId shareId, EventOffset from, List<EntityEvent<Integer>> events, BatchControl control) {
        return new EventBatch<>(shareId, 1, ShareLayout.RANGES, from, events, control);
    }

    static BatchControl unlimited() {
        return new BatchControl(() -> false);
    }

    /** Returns events of one entity, each with its sequence number as its value. */
    static List<EntityEvent<Integer>> events(int... numbers) {
        return IntStream.of(numbers).mapToObj(n -> event("17", n, n)).toList();
    }

    private static EntityEvent<Integer> event(String id, int sequenceNr, int value) {
        return new EntityEvent<>("Order|" + id, sequenceNr, Instant.EPOCH, offset(id, sequenceNr), value);
    }

    /** Contains the percent-encoded id, as an offset of the Cassandra store does. */
    private static EventOffset offset(String id, int sequenceNr) {
        return new EventOffset(sequenceNr + "@" + URLEncoder.encode("Order|" + id, UTF_8));
    }

    static void insert(EntityEvent<Integer> event, Connection connection) throws SQLException {
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO written VALUES (?)")) {
            insert.setInt(1, event.event());
            insert.executeUpdate();
        }
    }

    List<Integer> written() throws SQLException {
        return numbers("SELECT n FROM written ORDER BY n");
    }

    List<Integer> numbers(String query) throws SQLException {
        List<Integer> numbers = new ArrayList<>();
        try (Connection connection = connect();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            while (rows.next()) {
                numbers.add(rows.getInt(1));
            }
        }
        return numbers;
    }

    private void execute(String sql) throws SQLException {
        try (Connection connection = connect()) {
            execute(connection, sql);
        }
    }

    static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
