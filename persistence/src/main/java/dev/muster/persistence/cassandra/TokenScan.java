package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.BoundStatement;
import com.datastax.oss.driver.api.core.cql.Row;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Continues a scan of a table's partitions from a position. The position is a token in its serialized form, because
 * its type depends on the server's partitioner.
 */
final class TokenScan {
    private TokenScan() {}

    /**
     * Reads the next rows.
     *
     * @param select a query without conditions, whose first column is the expression {@code token}
     */
    static CompletableFuture<AsyncResultSet> read(
            CassandraSession session, String select, String token, Optional<String> after, int limit) {
        CassandraEventTable events = session.events();
        return events.run(layout -> {
            CompletableFuture<BoundStatement> bound = after.isEmpty()
                    ? events.bind(layout, select + " LIMIT ?", limit)
                    : events.bind(layout, select + " WHERE " + token + " > ? LIMIT ?")
                            .thenApply(query -> query.setBytesUnsafe(
                                            0, ByteBuffer.wrap(HexFormat.of().parseHex(after.get())))
                                    .setInt(1, limit));
            return bound.thenCompose(session::executeLargeRead);
        });
    }

    static String positionOf(Row row) {
        ByteBuffer token = Objects.requireNonNull(row.getBytesUnsafe(0)).duplicate();
        byte[] bytes = new byte[token.remaining()];
        token.get(bytes);
        return HexFormat.of().formatHex(bytes);
    }
}
