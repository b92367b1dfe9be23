package dev.muster.persistence.postgresql.connection;

import java.sql.SQLException;

/** Puts the connections of a database into states that would take long to reach. */
public final class TestConnections {
    private TestConnections() {}

    public static void reachMaximumAge(Database database) {
        database.connections().tick(System.nanoTime() + SharedConnections.MAX_AGE.toNanos());
    }

    /** Fails one connection, so that the others are checked. */
    public static void discardOne(Database database) throws SQLException {
        database.connections().discard(database.connections().borrow(SharedConnections.Use.CONTROL, () -> true));
    }
}
