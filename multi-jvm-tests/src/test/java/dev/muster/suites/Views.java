package dev.muster.suites;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.runtime.Node;
import dev.muster.runtime.consumer.Sql;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import dev.muster.testkit.NodeSetup;
import java.io.IOException;
import java.lang.reflect.Proxy;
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
import java.util.TreeMap;
import java.util.concurrent.TimeoutException;
import javax.sql.DataSource;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Registers consumers that build two projections of {@link Purse} events: rows in an SQL database, and entities. The
 * database is an SQLite file unless the test calls {@link #keepIn}.
 */
final class Views implements NodeSetup {
    /** The system property whose value keeps each test's tables separate. */
    static final String NAME = "muster.test.views";

    private static final Path FOLDER = Path.of("target", "views");

    Views() {}

    /** The projection of one purse: the number of its events and their sum. */
    static final class Sum extends DurableEntity<Sum, Sum.Moves> {
        record Moves(long count, long cents) {}

        record Add(long cents) implements Request<Sum, Void> {}

        record Get() implements Request<Sum, Moves> {}

        Sum() {
            super(new Moves(0, 0));
            on(
                    Add.class,
                    add -> save(new Moves(state().count() + 1, state().cents() + add.cents()))
                            .thenDone());
            on(Get.class, get -> reply(state()));
        }
    }

    /** Uses a database that the test has started. The nodes read its URL from a file. */
    static void keepIn(String url, String name) throws SQLException, IOException {
        Files.createDirectories(FOLDER);
        Files.writeString(FOLDER.resolve(name + ".url"), url);
        clear(name);
    }

    /** Removes the data of earlier runs and creates the tables. */
    static void clear(String... names) throws SQLException, IOException {
        Files.createDirectories(FOLDER);
        for (String name : names) {
            Files.deleteIfExists(FOLDER.resolve(name));
            try (Connection connection = connect(name);
                    Statement statement = connection.createStatement()) {
                for (String table : List.of("muster_consumer", "muster_consumed", "moves_" + name)) {
                    statement.execute("DROP TABLE IF EXISTS " + table);
                }
                statement.execute("CREATE TABLE moves_" + name + " (purse VARCHAR(100), number BIGINT, cents BIGINT)");
            }
        }
    }

    @Override
    public void prepare(String nodeName, Node.Builder node) {
        new ActivationTracker().prepare(nodeName, node);
        String insert = "INSERT INTO moves_" + System.getProperty(NAME) + " VALUES (?, ?, ?)";
        node.entity(Sum.class, Sum::new)
                .consumer(
                        "sums",
                        Purse.class,
                        (event, to) -> to.send(
                                Sum.class,
                                event.entityId(),
                                new Sum.Add(event.event().cents())))
                .consumer("moves", Purse.class, Sql.in(database(), (event, connection) -> {
                    try (PreparedStatement row = connection.prepareStatement(insert)) {
                        row.setString(1, event.entityId());
                        row.setLong(2, event.sequenceNr());
                        row.setLong(3, event.event().cents());
                        row.executeUpdate();
                    }
                }));
    }

    private static DataSource database() {
        return (DataSource) Proxy.newProxyInstance(
                Views.class.getClassLoader(), new Class<?>[] {DataSource.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("getConnection")) {
                        return connect(System.getProperty(NAME));
                    }
                    throw new UnsupportedOperationException(method.getName());
                });
    }

    private static Connection connect(String name) throws SQLException {
        Path url = FOLDER.resolve(name + ".url");
        try {
            return DriverManager.getConnection(
                    Files.exists(url)
                            ? Files.readString(url)
                            : "jdbc:sqlite:" + FOLDER.resolve(name) + "?busy_timeout=60000");
        } catch (IOException unreadable) {
            throw new SQLException(unreadable);
        }
    }

    /**
     * Describes how the projections differ from a full replay, or returns an empty string if they match. Runs in a
     * node's JVM, after all writes have ended. The replay counts as complete if it adds up to the purses' balances.
     */
    static String difference(Node node) {
        Map<String, List<String>> moves = new TreeMap<>();
        Map<String, Sum.Moves> sums = new TreeMap<>();
        for (EntityEvent<Purse.Moved> event : replay(node)) {
            long cents = event.event().cents();
            moves.computeIfAbsent(event.entityId(), purse -> new ArrayList<>()).add(event.sequenceNr() + ":" + cents);
            sums.merge(
                    event.entityId(),
                    new Sum.Moves(1, cents),
                    (some, more) -> new Sum.Moves(some.count() + 1, some.cents() + cents));
        }
        Map<String, Sum.Moves> added = new TreeMap<>();
        sums.keySet()
                .forEach(purse -> added.put(purse, node.entity(Sum.class, purse).await(new Sum.Get())));
        boolean isWhole = sums.entrySet().stream()
                .allMatch(sum -> node.entity(Purse.class, sum.getKey()).await(new Purse.Balance())
                        == sum.getValue().cents());
        Map<String, List<String>> rows = rows();
        return (isWhole && !sums.isEmpty() ? "" : "the replay is not whole ")
                + (rows.equals(moves) ? "" : "rows " + rows + " instead of " + moves)
                + (added.equals(sums) ? "" : " sums " + added + " instead of " + sums);
    }

    private static List<EntityEvent<Purse.Moved>> replay(Node node) {
        return node.eventsOf(Purse.class)
                .after(EventOffset.START)
                .idleTimeout(Duration.ofSeconds(5))
                .recoverWithRetries(1, TimeoutException.class, Source::empty)
                .runWith(Sink.seq(), node.system())
                .toCompletableFuture()
                .join();
    }

    private static Map<String, List<String>> rows() {
        String query = "SELECT purse, number, cents FROM moves_" + System.getProperty(NAME) + " ORDER BY purse, number";
        Map<String, List<String>> rows = new TreeMap<>();
        try (Connection connection = connect(System.getProperty(NAME));
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            while (row.next()) {
                rows.computeIfAbsent(row.getString(1), purse -> new ArrayList<>())
                        .add(row.getLong(2) + ":" + row.getLong(3));
            }
            return rows;
        } catch (SQLException failed) {
            throw new IllegalStateException(failed);
        }
    }
}
