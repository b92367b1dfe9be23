package dev.muster.persistence.postgresql.connection;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.retry.Backoff;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;

/**
 * Tracks whether a node's schema has been upgraded. While it has not, this class polls for an upgrade by an
 * administrator or another node, attempts one itself if the node may, and logs once why the schema is outdated. Thread
 * safe.
 */
final class SchemaUpgrader {
    private static final Logger LOG = OneLineLogger.of(SchemaUpgrader.class);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    /** An attempt that fails may have delayed writes for a moment. */
    private static final Backoff BACKOFF = Backoff.between(Duration.ofSeconds(4), Duration.ofMinutes(1));

    private final Database database;
    private final AtomicBoolean isPolling = new AtomicBoolean();
    private volatile boolean isUpgraded;

    // Only one poll runs at a time, and the queues order the accesses of successive ones.
    private int failedAttempts;
    private long nextAttemptNanos = System.nanoTime();
    private String loggedObstacle = "";

    /**
     * Why the schema is still outdated.
     *
     * @param description the cause and the remedy, as a clause
     * @param isTemporary whether the node's own retries will overcome it
     */
    record Hindrance(String description, boolean isTemporary) {}

    SchemaUpgrader(Database database) {
        this.database = database;
    }

    /**
     * Upgrades the schema if the settings and the user's privileges allow it.
     *
     * @return empty if it has been upgraded
     * @throws SQLException if the connection has failed
     */
    static Optional<Hindrance> tryUpgrade(Connection connection, PostgresqlSettings settings) throws SQLException {
        String command = "muster ctl schema --apply --database JDBC-URL --schema " + settings.schema();
        if (!settings.createsSchema()) {
            return Optional.of(
                    new Hindrance("create-schema is off. Have the owner of the tables run: " + command, false));
        }
        if (!PostgresqlSchema.mayUpgrade(connection, settings.schema())) {
            return Optional.of(
                    new Hindrance("this user may not change it. Have the owner of the tables run: " + command, false));
        }
        try {
            PostgresqlSchema.upgrade(connection, settings.schema()).forEach(warning -> LOG.warn("{}", warning));
            LOG.info("Upgraded {} to version {}", settings, PostgresqlSchema.LATEST_VERSION);
            return Optional.empty();
        } catch (SQLException failed) {
            if (!SqlErrors.wasRolledBack(failed)) {
                throw failed;
            }
            boolean isTemporary = SqlErrors.isTransient(failed);
            String remedy = isTemporary ? ". The node retries, or you can run: " : ". Remove the cause, and run: ";
            return Optional.of(
                    new Hindrance(PostgresqlSchema.describeUpgradeFailure(failed) + remedy + command, isTemporary));
        }
    }

    boolean isUpgraded() {
        return isUpgraded;
    }

    /** Reads the version on a new connection. After a failover, it may be older than before. */
    void onConnected(Connection connection) throws SQLException {
        boolean wasUpgraded = isUpgraded;
        if (PostgresqlSchema.isUpgraded(connection, database.settings().schema())) {
            isUpgraded = true;
            return;
        }
        if (wasUpgraded) {
            isUpgraded = false;
        }
        if (isPolling.compareAndSet(false, true)) {
            database.schedule(Duration.ZERO, this::poll, () -> {});
        }
    }

    /** Polls in the control queue, but attempts in one where a wait cannot delay the cluster. */
    private void poll() {
        PostgresqlSettings settings = database.settings();
        var unused = database.control()
                .run(session -> PostgresqlSchema.isUpgraded(session.connection(), settings.schema()))
                .thenCompose(isFound -> isFound || System.nanoTime() - nextAttemptNanos < 0
                        ? CompletableFuture.completedFuture(isFound)
                        : (settings.createsSchema() ? database.cleanup() : database.control()).run(this::attempt))
                .whenComplete((isFound, failure) -> {
                    if (failure == null && isFound) {
                        onUpgraded();
                    } else if (!database.isClosed()) {
                        database.schedule(POLL_INTERVAL, this::poll, () -> {});
                    }
                });
    }

    private boolean attempt(Session session) throws SQLException {
        nextAttemptNanos = System.nanoTime()
                + BACKOFF.jitteredNanos(
                        ++failedAttempts, ThreadLocalRandom.current().nextDouble());
        String obstacle = tryUpgrade(session.connection(), database.settings())
                .map(Hindrance::description)
                .orElse("");
        if (!obstacle.isEmpty() && !obstacle.equals(loggedObstacle)) {
            loggedObstacle = obstacle;
            LOG.warn(
                    "The node works with version 1 of {} instead of version {}, because {}",
                    database.settings(),
                    PostgresqlSchema.LATEST_VERSION,
                    obstacle);
        }
        return obstacle.isEmpty();
    }

    private void onUpgraded() {
        if (!loggedObstacle.isEmpty()) {
            LOG.info("The node now works with version {} of {}", PostgresqlSchema.LATEST_VERSION, database.settings());
        }
        loggedObstacle = "";
        failedAttempts = 0;
        isUpgraded = true;
        isPolling.set(false);
    }
}
