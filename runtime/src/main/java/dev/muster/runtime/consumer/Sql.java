package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import java.sql.Connection;
import javax.sql.DataSource;

/**
 * A consumer that writes to an SQL database.
 *
 * <pre>{@code
 * Node.named("shop")
 *         .entity(Order.class, Order::new)
 *         .consumer("orders", Order.class, Sql.in(dataSource, (event, connection) -> {
 *             try (PreparedStatement insert = connection.prepareStatement("INSERT INTO orders VALUES (?, ?)")) {
 *                 insert.setString(1, event.entityId());
 *                 insert.setLong(2, event.event().cents());
 *                 insert.executeUpdate();
 *             }
 *         }))
 * }</pre>
 *
 * <p>How far it has come is written in the same transaction, so each event counts once. That is kept in the tables {@code muster_consumer} and {@code
 * muster_consumed}, which are made if they are missing. Immutable.
 *
 * @param <V> the events
 */
public final class Sql<V> {
    /** Writes what one event means. */
    @FunctionalInterface
    public interface Writer<V> {
        /**
         * Writes one event. Muster commits the transaction later, together with other events and the offset, and calls
         * this method again for an event whose transaction was rolled back.
         *
         * <p>On PostgreSQL any failed statement aborts the transaction, even if its exception is caught. Muster reports
         * that as a failure of this event. Use {@code ON CONFLICT}, or roll back to a savepoint.
         *
         * @throws Exception to roll back the transaction and retry the event after a back-off
         */
        void write(EntityEvent<V> event, Connection connection) throws Exception;
    }

    private final DataSource dataSource;
    private final Writer<V> writer;

    private Sql(DataSource dataSource, Writer<V> writer) {
        this.dataSource = dataSource;
        this.writer = writer;
    }

    /**
     * Into a database.
     *
     * @param dataSource gives connections to one and the same database on all nodes; each share of the events uses one at a time
     */
    public static <V> Sql<V> in(DataSource dataSource, Writer<V> writer) {
        return new Sql<>(dataSource, writer);
    }

    DataSource dataSource() {
        return dataSource;
    }

    Writer<V> writer() {
        return writer;
    }
}
