package dev.muster.suites;

import dev.muster.runtime.Node;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Holds the write lock of the embedded SQLite journal until it is closed. */
final class JournalWriteLock implements AutoCloseable {
    private static final List<JournalWriteLock> KEPT = new CopyOnWriteArrayList<>();

    private final Connection connection;

    private JournalWriteLock(Connection connection) {
        this.connection = connection;
    }

    static JournalWriteLock take(Path data) {
        try {
            Connection connection = DriverManager.getConnection("jdbc:sqlite:" + data.resolve("journal.db"));
            connection.createStatement().execute("PRAGMA busy_timeout = 20000");
            connection.createStatement().execute("BEGIN IMMEDIATE");
            return new JournalWriteLock(connection);
        } catch (SQLException failed) {
            throw new IllegalStateException(failed);
        }
    }

    /** Holds the lock until the node's JVM exits, as if the process had stalled inside a transaction. */
    static void keep(Node node) {
        KEPT.add(take(node.settings().storage().data()));
    }

    /** Returns whether a write in this node's JVM is waiting for the lock. */
    static boolean isAwaited() {
        return Thread.getAllStackTraces().entrySet().stream()
                .filter(thread -> thread.getKey().getName().equals("muster-sqlite-writer"))
                .flatMap(thread -> Arrays.stream(thread.getValue()))
                .anyMatch(frame -> frame.getMethodName().equals("begin"));
    }

    @Override
    public void close() {
        try {
            connection.close();
        } catch (SQLException failed) {
            throw new IllegalStateException(failed);
        }
    }
}
