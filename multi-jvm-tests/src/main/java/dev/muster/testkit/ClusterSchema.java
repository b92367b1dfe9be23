package dev.muster.testkit;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.UUID;

/**
 * The PostgreSQL schema that one test cluster uses as its store. The first node creates it, and the kit drops it after
 * the test. Its name is random, so that tests and builds can share a database.
 *
 * @param url the JDBC URL, which may contain a password
 */
record ClusterSchema(String url, String name) {
    static final String OPTION = "cluster.postgresql";

    private static final int DROP_TIMEOUT_SECONDS = 30;

    ClusterSchema {
        if (!url.startsWith("jdbc:postgresql:")) {
            throw new IllegalArgumentException(OPTION + " must be a JDBC URL that starts with jdbc:postgresql:");
        }
    }

    static ClusterSchema newIn(String url) {
        return new ClusterSchema(
                url.strip(), "muster_test_" + UUID.randomUUID().toString().replace("-", ""));
    }

    /**
     * Returns the JVM option that selects this schema. The URL is sent separately, because command lines are public.
     */
    String jvmFlag() {
        return "-Dmuster.persistence.postgresql.schema=" + name;
    }

    /** A failure is only reported, because the test may have stopped the server on purpose. */
    void drop() {
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            statement.setQueryTimeout(DROP_TIMEOUT_SECONDS);
            statement.execute("DROP SCHEMA IF EXISTS " + name + " CASCADE");
        } catch (SQLException failure) {
            // The driver's message may quote the URL.
            System.out.println("Failed to drop the " + this + " (SQLSTATE " + failure.getSQLState() + ")");
        }
    }

    @Override
    public String toString() {
        return "PostgreSQL schema " + name;
    }
}
