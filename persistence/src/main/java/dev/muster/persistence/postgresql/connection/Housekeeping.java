package dev.muster.persistence.postgresql.connection;

import dev.muster.membership.log.OneLineLogger;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;

/**
 * Removes what the store's nodes have left behind on the server, including nodes that are frozen or gone.
 *
 * <p>A node sends a whole transaction at once. If only a part arrives, or the node does not take the result, the backend
 * waits for it and keeps its locks. None of the server's timeouts covers that state, so every node looks for such
 * backends and terminates them.
 */
final class Housekeeping {
    private static final Logger LOG = OneLineLogger.of(Housekeeping.class);
    private static final Duration MAX_INTERVAL = Duration.ofSeconds(5);
    private static final Duration PRUNE_INTERVAL = Duration.ofHours(1);

    /**
     * A backend that a pooler has given to another client shows that client's statement, and one whose commit waits for
     * a standby has another wait event. The pattern matches the statements of releases that send no marker.
     */
    private static final String TERMINATE_ABANDONED = """
            SELECT pid, pg_terminate_backend(pid) FROM pg_stat_activity
            WHERE datname = current_database() AND pg_has_role(usesysid, 'USAGE')
                AND wait_event IN ('ClientRead', 'ClientWrite') AND xact_start IS NOT NULL
                AND query_start < now() - make_interval(secs => ?)
                AND (starts_with(ltrim(query), ?) OR state = 'active' AND query ~ ?)""";

    private static final String UNMARKED_CALL =
            "^SELECT (\\* FROM |has_backlog, last_positions FROM )?muster\\.\\w+\\(";

    /**
     * No clock proves that a node has stopped checking a row: the server's clock may jump, and a suspended node's clock
     * stands still. The order of the rows survives both, so the most recently written ones stay, whatever their age.
     */
    private static final String PRUNE_WRITERS = """
            DELETE FROM muster.writer WHERE id = ANY (ARRAY(
                SELECT id FROM muster.writer WHERE seen_at < now() - make_interval(days => ?)
                    AND seen_at < (SELECT seen_at FROM muster.writer ORDER BY seen_at DESC OFFSET ? LIMIT 1)
                FOR UPDATE SKIP LOCKED))""";

    /** Far more than the running nodes of a cluster use, which is at most 15 each. */
    private static final int MIN_KEPT_WRITERS = 10_000;

    private final Database database;
    private final Duration interval;

    // Only one round runs at a time, and the queue orders the accesses of successive ones.
    private long nextPruneNanos = System.nanoTime();
    private boolean isFailureLogged;

    Housekeeping(Database database) {
        this.database = database;
        Duration timeout = database.settings().timeout();
        this.interval = timeout.compareTo(MAX_INTERVAL) < 0 ? timeout : MAX_INTERVAL;
    }

    void scheduleRound() {
        database.schedule(
                interval,
                () -> {
                    var unused =
                            database.control().run(this::runRound).whenComplete((done, failure) -> scheduleRound());
                },
                () -> {});
    }

    private boolean runRound(Session session) throws SQLException {
        try {
            if (System.nanoTime() - nextPruneNanos >= 0) {
                // A failure of either step must not keep the other from running in the next round.
                nextPruneNanos = System.nanoTime() + PRUNE_INTERVAL.toNanos();
                session.query(
                        PRUNE_WRITERS,
                        List.of((int) WriteCounter.ROW_RETENTION.toDays(), MIN_KEPT_WRITERS - 1),
                        row -> {});
            }
            terminateAbandonedBackends(
                    session::query, database.settings(), database.settings().timeout());
            isFailureLogged = false;
        } catch (SQLException failed) {
            if (!SqlErrors.wasRolledBack(failed)) {
                throw failed;
            }
            if (!isFailureLogged && !SqlErrors.isTransient(failed)) {
                isFailureLogged = true;
                LOG.warn(
                        "Failed to clean up after disconnected nodes, so their locks may remain. {}",
                        SqlErrors.describe(database.settings(), failed));
            }
        }
        return true;
    }

    static void terminateAbandonedBackends(
            ViewConnections.Statements statements, PostgresqlSettings settings, Duration maxSilence)
            throws SQLException {
        statements.run(
                TERMINATE_ABANDONED,
                List.of(
                        maxSilence.toMillis() / 1000.0,
                        PostgresqlSchema.qualify(Transaction.MARKER, settings.schema()),
                        PostgresqlSchema.qualify(UNMARKED_CALL, settings.schema())),
                row -> LOG.warn(
                        "Terminated backend {} of {}, because its transaction had waited more than {} s for a node that is frozen or disconnected",
                        row.getInt(1),
                        settings.describe(),
                        maxSilence.toSeconds()));
    }
}
