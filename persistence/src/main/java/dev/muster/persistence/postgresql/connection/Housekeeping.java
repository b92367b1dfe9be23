package dev.muster.persistence.postgresql.connection;

import dev.muster.membership.log.OneLineLogger;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;

/**
 * Removes what the store's nodes have left behind on the server, including nodes that are frozen or gone.
 *
 * <p>A node sends a whole transaction at once. If only a part arrives, or the node does not take the result, the backend
 * waits for it and keeps its locks. None of the server's timeouts covers that state, so every node looks for such
 * backends and terminates them.
 *
 * <p>Each round also repeats the {@link ReplicationCheck}, because a failover manager can change the server's settings.
 */
final class Housekeeping {
    private static final Logger LOG = OneLineLogger.of(Housekeeping.class);
    private static final Duration MAX_INTERVAL = Duration.ofSeconds(5);
    private static final Duration PRUNE_INTERVAL = Duration.ofHours(1);

    /** Whether this role may both see and terminate the backend {@code a}. Only a superuser may end a superuser's. */
    private static final String IS_IN_REACH = """
            (pg_has_role(a.usesysid, 'USAGE') OR pg_has_role('pg_read_all_stats', 'USAGE')
                AND pg_has_role('pg_signal_backend', 'USAGE')
                AND a.usesysid IN (SELECT oid FROM pg_roles WHERE NOT rolsuper))""";

    /**
     * A backend that a pooler has given to another client shows that client's statement, and one whose commit waits for
     * a standby has another wait event. The pattern matches the statements of releases that send no marker.
     */
    private static final String TERMINATE_ABANDONED = """
            SELECT pid, pg_terminate_backend(pid) FROM pg_stat_activity a
            WHERE datname = current_database() AND %s
                AND wait_event IN ('ClientRead', 'ClientWrite') AND xact_start IS NOT NULL
                AND query_start < now() - make_interval(secs => ?)
                AND (starts_with(ltrim(query), ?) OR state = 'active' AND query ~ ?)""".formatted(IS_IN_REACH);

    /** Reading {@code pg_locks} is costly and may be forbidden, so this decides whether it is needed. */
    private static final String FIND_HIDDEN_WRITER = """
            SELECT FROM pg_stat_activity a
            WHERE datname = current_database() AND backend_xid IS NOT NULL AND NOT %s
                AND has_table_privilege('pg_catalog.pg_locks', 'SELECT') LIMIT 1""".formatted(IS_IN_REACH);

    /** The age of such a transaction is hidden, but its id is not. */
    private static final String FIND_HIDDEN_LOCK_HOLDERS = """
            SELECT DISTINCT a.pid, a.backend_xid::text, a.usename::text, quote_ident(current_user)
            FROM pg_stat_activity a JOIN pg_locks l USING (pid) JOIN pg_class c ON c.oid = l.relation
            WHERE a.datname = current_database() AND a.backend_xid IS NOT NULL AND NOT %s
                AND c.relnamespace = to_regnamespace('muster') AND l.mode IN ('RowShareLock', 'RowExclusiveLock')""".formatted(IS_IN_REACH);

    /** A hidden transaction is reported once, in the round in which it is seen for this many times. */
    private static final int ROUNDS_UNTIL_REPORT = 3;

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
                    AND id <> %s
                FOR UPDATE SKIP LOCKED))""".formatted(ReplicationCheck.PASSED_ID);

    /** Far more than the running nodes of a cluster use, which is at most 15 each. */
    private static final int MIN_KEPT_WRITERS = 10_000;

    private final Database database;
    private final Duration interval;

    // Only one round runs at a time, and the queue orders the accesses of successive ones.
    private long nextPruneNanos = System.nanoTime();
    private boolean isFailureLogged;
    private Map<HiddenLockHolder, Integer> roundsByHiddenHolder = Map.of();

    private record HiddenLockHolder(int pid, String transactionId, String role, String ownRole) {}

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
            database.reportRisks(new ReplicationCheck(session::query, session.connection(), database.settings())
                    .findRisk().stream().toList());
            terminateAbandonedBackends(
                    session::query, database.settings(), database.settings().timeout());
            reportHiddenLockHolders(session);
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

    private void reportHiddenLockHolders(Session session) throws SQLException {
        List<HiddenLockHolder> holders =
                session.list(FIND_HIDDEN_WRITER, List.of(), row -> true).isEmpty()
                        ? List.of()
                        : session.list(
                                FIND_HIDDEN_LOCK_HOLDERS,
                                List.of(),
                                row -> new HiddenLockHolder(
                                        row.getInt(1), row.getString(2), row.getString(3), row.getString(4)));
        Map<HiddenLockHolder, Integer> rounds = new HashMap<>();
        for (HiddenLockHolder holder : holders) {
            int seen = roundsByHiddenHolder.getOrDefault(holder, 0) + 1;
            rounds.put(holder, seen);
            if (seen == ROUNDS_UNTIL_REPORT) {
                LOG.warn(
                        "Backend {} of the role [{}] keeps locks in {}, and this node may not inspect or terminate it."
                                + " If it belongs to a frozen node, call pg_terminate_backend. To let nodes do that for"
                                + " each other, run: GRANT pg_read_all_stats, pg_signal_backend TO {}",
                        holder.pid(),
                        holder.role(),
                        database.settings(),
                        holder.ownRole());
            }
        }
        roundsByHiddenHolder = rounds;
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
