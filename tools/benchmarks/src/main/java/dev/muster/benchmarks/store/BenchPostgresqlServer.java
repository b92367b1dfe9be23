package dev.muster.benchmarks.store;

import dev.muster.benchmarks.process.ProcessTreeCpuTime;
import dev.muster.postgresql.PostgresqlServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

/** A private PostgreSQL server for one benchmark run, which flushes every commit to disk. */
public final class BenchPostgresqlServer implements AutoCloseable {
    private final PostgresqlServer server;
    private final ProcessHandle postmaster;

    private BenchPostgresqlServer(PostgresqlServer server) {
        this.server = server;
        String pid = queryValue(server.url(), "SELECT split_part(pg_read_file('postmaster.pid'), chr(10), 1)");
        this.postmaster = ProcessHandle.of(Long.parseLong(pid))
                .orElseThrow(() -> new IllegalStateException("PostgreSQL exited right after its start"));
    }

    /**
     * Starts a server in {@code java.io.tmpdir}. It stops when it is closed or this JVM exits.
     *
     * @throws IllegalStateException if PostgreSQL is not installed or fails to start
     */
    public static BenchPostgresqlServer start() {
        return new BenchPostgresqlServer(PostgresqlServer.start("fsync=on", "synchronous_commit=on"));
    }

    /** Returns the first column of the first row of a query in the database with the given URL. */
    public static String queryValue(String url, String sql) {
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(sql)) {
            if (!row.next()) {
                throw new IllegalStateException("[" + sql + "] returned no row");
            }
            return row.getString(1);
        } catch (SQLException failed) {
            throw new IllegalStateException("Failed to run [" + sql + "]: " + failed.getMessage(), failed);
        }
    }

    /** Creates an empty database and returns its JDBC URL, which includes the password. */
    public String createDatabase() {
        return server.createDatabase();
    }

    /** Returns the CPU time that all the server's processes have used so far, or 0 on systems other than Linux. */
    public double cpuSeconds() {
        return ProcessTreeCpuTime.seconds(postmaster);
    }

    /** Returns the version and the settings that affect commits, as the server reports them. */
    public String describe() {
        return "PostgreSQL " + queryValue(server.url(), "SHOW server_version") + " on the same machine: "
                + queryValue(server.url(), """
                        SELECT string_agg(name || ' = ' || current_setting(name), ', ' ORDER BY name) FROM pg_settings
                        WHERE name IN ('fsync', 'synchronous_commit', 'wal_sync_method', 'shared_buffers')""");
    }

    @Override
    public void close() {
        server.close();
    }
}
