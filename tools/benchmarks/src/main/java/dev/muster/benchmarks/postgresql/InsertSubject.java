package dev.muster.benchmarks.postgresql;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;

/**
 * The baseline: one unfenced {@code INSERT} per commit through HikariCP. Autocommit makes a write a single round trip,
 * and the driver keeps the statement prepared on the server.
 */
final class InsertSubject implements WriteSubject {
    static final int CONNECTIONS = 20;

    private final HikariDataSource pool;
    private final byte[] payload = new byte[PAYLOAD_BYTES];

    /** One thread per connection is cheaper than one per entity, of which most would wait for the pool. */
    private final Executor threads = Executors.newFixedThreadPool(CONNECTIONS);

    InsertSubject(String url) throws SQLException {
        HikariConfig config = new HikariConfig();
        config.setJdbcUrl(url);
        config.setMaximumPoolSize(CONNECTIONS);
        pool = new HikariDataSource(config);
        try (Connection connection = pool.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE event (id text, nr bigint, body bytea NOT NULL, PRIMARY KEY (id, nr))");
        }
    }

    @Override
    public CompletableFuture<Writer> open(String id) {
        return CompletableFuture.completedFuture(new Writer() {
            private long sequenceNr;

            @Override
            public CompletableFuture<?> write() {
                return CompletableFuture.runAsync(this::writeAndWait, threads);
            }

            @Override
            public void writeAndWait() {
                insert(id, ++sequenceNr);
            }
        });
    }

    private void insert(String id, long sequenceNr) {
        try (Connection connection = pool.getConnection();
                PreparedStatement insert = connection.prepareStatement("INSERT INTO event VALUES (?, ?, ?)")) {
            insert.setString(1, id);
            insert.setLong(2, sequenceNr);
            insert.setBytes(3, payload);
            insert.executeUpdate();
        } catch (SQLException failed) {
            throw new IllegalStateException("Failed to insert an event of [" + id + "]: " + failed, failed);
        }
    }
}
