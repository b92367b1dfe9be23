package dev.muster.suites.locks;

import dev.muster.runtime.Node;
import dev.muster.runtime.coordination.Lock;
import dev.muster.runtime.coordination.Term;
import dev.muster.testkit.NodeSetup;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** Enables coordination on a node, and keeps its locks and leadership term between calls from the test. */
final class CoordinationSetup implements NodeSetup {
    private static final Map<String, Lock> LOCKS = new ConcurrentHashMap<>();
    private static final AtomicInteger SUBJECTS = new AtomicInteger();
    private static volatile Term term;

    @Override
    public void prepare(String name, Node.Builder node) {
        node.coordination().settings(Map.of("muster.accepted-risks", "clock-difference"));
    }

    static long acquire(Node node, String name, Duration wait) {
        Lock lock = node.locks().acquire(name, wait);
        LOCKS.put(name, lock);
        return lock.token();
    }

    static Lock lock(String name) {
        return LOCKS.get(name);
    }

    static void lead(Node node) {
        node.lead("scheduler", begun -> {
            term = begun;
            SUBJECTS.incrementAndGet();
            return SUBJECTS::decrementAndGet;
        });
    }

    static boolean hasSubject() {
        return SUBJECTS.get() > 0;
    }

    static Term term() {
        return term;
    }

    /**
     * Writes with the fencing token of the lock "bills", as in the manual. Returns whether the table accepted the
     * write.
     */
    static boolean bill(String url) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url);
                Statement schema = connection.createStatement()) {
            schema.execute("CREATE TABLE IF NOT EXISTS run AS SELECT 0 AS token");
            try (PreparedStatement update = connection.prepareStatement("UPDATE run SET token = ? WHERE token <= ?")) {
                update.setLong(1, lock("bills").token());
                update.setLong(2, lock("bills").token());
                return update.executeUpdate() == 1;
            }
        }
    }
}
