package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import java.sql.Connection;
import java.util.Objects;
import javax.sql.DataSource;

/**
 * The output of a consumer that builds a projection in an SQL database: a data source, and a function that writes each
 * event.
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
 * <p>Muster stores the consumer's offset in the same transaction as your rows, so each event takes effect exactly once.
 * It uses the tables {@code muster_consumer} and {@code muster_consumed} for this, and creates them if they are
 * missing. A transaction contains up to 100 events, or one while the consumer's transactions conflict. With the Spring
 * starter, a {@code JdbcClient} or {@code JdbcTemplate} of the same data source joins it. Immutable.
 *
 * @param <V> the event type
 */
public final class Sql<V> {
    /**
     * Writes events to the database. It is called on the consumer's own threads and may block. Different shares
     * (partitions) call it concurrently, but the events of one entity arrive one at a time and in order.
     *
     * @param <V> the event type
     */
    @FunctionalInterface
    public interface Writer<V> {
        /**
         * Writes one event. Muster commits the transaction later, together with other events and the offset, and calls
         * this method again for an event whose transaction was rolled back.
         *
         * <p>On PostgreSQL any failed statement aborts the transaction, even if its exception is caught. Muster reports
         * that as a failure of this event. Use {@code ON CONFLICT}, or roll back to a savepoint.
         *
         * @param event the event, with its entity id and sequence number
         * @param connection the connection of the current transaction. Its methods {@code commit}, {@code rollback()},
         *     {@code setAutoCommit}, {@code abort} and {@code close} throw {@link IllegalStateException}
         * @throws Exception to roll back the transaction and retry the event after a backoff
         */
        void write(EntityEvent<V> event, Connection connection) throws Exception;
    }

    /** Deletes the rows of an erased entity. It is called like a {@link Writer}, and under the same rules. */
    @FunctionalInterface
    public interface Eraser {
        /**
         * Deletes everything that the writer has derived from the events of one entity. There may be nothing, if the
         * entity was erased before its events were read.
         *
         * @param erasure identifies the entity
         * @param connection the connection of the current transaction; see {@link Writer#write}
         * @throws Exception to roll back the transaction and retry the erasure after a backoff
         */
        void erase(EntityErasure erasure, Connection connection) throws Exception;
    }

    private final DataSource dataSource;
    private final Writer<V> writer;
    private final boolean handlesErasures;

    private Sql(DataSource dataSource, Writer<V> writer, boolean handlesErasures) {
        this.dataSource = dataSource;
        this.writer = writer;
        this.handlesErasures = handlesErasures;
    }

    /**
     * Creates the output for a consumer that writes to the given database.
     *
     * @param dataSource must connect to the same database on all nodes. Each of the consumer's 16 shares (partitions)
     *     uses at most one connection at a time
     * @param writer writes each event
     */
    public static <V> Sql<V> in(DataSource dataSource, Writer<V> writer) {
        return new Sql<>(dataSource, writer, false);
    }

    /**
     * Like {@link #in(DataSource, Writer)}, for a projection that also follows erasures. Each erasure takes effect
     * exactly once, after the entity's events and before those of a new entity with the same id. The writer receives no
     * gap for erased events.
     *
     * @param eraser deletes the rows of each erased entity
     */
    public static <V> Sql<V> in(DataSource dataSource, Writer<V> writer, Eraser eraser) {
        return new Sql<>(dataSource, ErasureItems.dispatchSql(writer, Objects.requireNonNull(eraser, "eraser")), true);
    }

    boolean handlesErasures() {
        return handlesErasures;
    }

    DataSource dataSource() {
        return dataSource;
    }

    Writer<V> writer() {
        return writer;
    }
}
