package dev.muster.runtime.consumer;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.runtime.consumer.ConsumerTables.Row;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.slf4j.Logger;

/**
 * Limits how long a consumer's transaction on PostgreSQL keeps its locks if its node is frozen or gone. Thread safe.
 *
 * <p>Each transaction first claims its share with an advisory lock that ends with the transaction. A share has one
 * owner, so a transaction that holds the claim for long while another waits is a former owner's, and the waiting one
 * ends it. The claim also proves that the holder is Muster's and not an operator's. A short idle timeout would be
 * simpler, but would also end the transactions of a slow writer on a healthy node. The timeout is therefore only the
 * limit for a share that no other node takes over.
 *
 * <p>The new owner needs a connection, and the other shares may hold all of a small pool while they wait for the former
 * owner's rows. A transaction therefore waits only so long for a lock, returns its connection, and starts over.
 */
final class ShareClaims {
    static final Duration TAKEOVER_AGE = Duration.ofSeconds(10);

    private static final Logger LOG = OneLineLogger.of(ShareClaims.class);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** Lets a running node abort a slow call itself, before the server does. */
    private static final Duration IDLE_MARGIN = Duration.ofMinutes(1);

    /** The table's id separates consumers of the same name in different schemas. */
    private static final String LOCK_KEY = "hashtextextended(?, 'muster_consumer'::regclass::oid::bigint)";

    /** Sets a timeout for the transaction, unless the session already has a shorter one. */
    private static final String LOWER_TIMEOUT = """
        set_config('%1$s',
            least(?, nullif(1000 * extract(epoch FROM current_setting('%1$s')::interval), 0))::bigint::text, true)""";

    private static final String TRY_CLAIM = "SELECT %s || %s, pg_try_advisory_xact_lock(%s)::int"
            .formatted(
                    LOWER_TIMEOUT.formatted("idle_in_transaction_session_timeout"),
                    LOWER_TIMEOUT.formatted("lock_timeout"),
                    LOCK_KEY);

    private static final String LOCK_NOT_AVAILABLE = "55P03";
    private static final int MAX_CAUSE_DEPTH = 20;

    /** A commit that waits for a standby is left alone, because ending it would expose it before it is replicated. */
    private static final String END_HOLDER = """
        SELECT pg_terminate_backend(a.pid)::text, a.pid FROM pg_locks l JOIN pg_stat_activity a USING (pid)
        WHERE l.locktype = 'advisory' AND l.granted AND l.objsubid = 1 AND a.datname = current_database()
            AND (l.classid::bigint << 32 | l.objid::bigint) = %s
            AND a.xact_start < clock_timestamp() - make_interval(secs => ?)
            AND a.wait_event IS DISTINCT FROM 'SyncRep'""".formatted(LOCK_KEY);

    /** PostgreSQL hides the age of another role's transaction, so {@link #END_HOLDER} does not find it. */
    private static final String FIND_HIDDEN_HOLDER = """
        SELECT quote_ident(current_user), a.pid FROM pg_locks l JOIN pg_stat_activity a USING (pid)
        WHERE l.locktype = 'advisory' AND l.granted AND l.objsubid = 1 AND a.datname = current_database()
            AND (l.classid::bigint << 32 | l.objid::bigint) = %s
            AND NOT pg_has_role(a.usesysid, 'USAGE') AND NOT pg_has_role('pg_read_all_stats', 'USAGE')""".formatted(LOCK_KEY);

    private final Duration takeoverAge;
    private final Duration lockTimeout;
    private volatile boolean isUnsupported;

    ShareClaims(Duration takeoverAge) {
        this.takeoverAge = takeoverAge;
        this.lockTimeout = Collections.max(List.of(takeoverAge, POLL_INTERVAL));
    }

    /** Returns whether a transaction of some age has failed because of the lock timeout that its claim has set. */
    boolean hasYielded(Throwable failure, Duration age) {
        return age.compareTo(lockTimeout) >= 0
                && Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                        .limit(MAX_CAUSE_DEPTH)
                        .anyMatch(cause -> cause instanceof SQLException failed
                                && LOCK_NOT_AVAILABLE.equals(failed.getSQLState()));
    }

    /** Lets the threads that are waiting for a connection get the one that this thread has returned. */
    static void pauseAfterYield() throws InterruptedException {
        Thread.sleep(POLL_INTERVAL.toMillis());
    }

    /**
     * Waits until the current transaction holds the claim of a share. Call this before the transaction writes anything,
     * because it may roll back. Does nothing on other databases.
     */
    void claim(ConsumerTables tables, String consumerKey, int share, Duration timeLimit) throws SQLException {
        if (isUnsupported
                || !tables.connection().getMetaData().getDatabaseProductName().equals("PostgreSQL")) {
            return;
        }
        String name = share + ":" + consumerKey;
        long reportNanos = System.nanoTime() + takeoverAge.toNanos();
        boolean isReported = false;
        try {
            while (tables.query(TRY_CLAIM, timeLimit.plus(IDLE_MARGIN).toMillis(), lockTimeout.toMillis(), name)
                            .get(0)
                            .number()
                    == 0) {
                endFormerOwner(tables, name);
                if (!isReported && System.nanoTime() - reportNanos >= 0) {
                    isReported = true;
                    reportHiddenHolder(tables, name);
                }
                Thread.sleep(POLL_INTERVAL.toMillis());
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new SQLException("interrupted while another transaction held the share", interrupted);
        } catch (SQLException failed) {
            if (!isMissingFeature(failed)) {
                throw failed;
            }
            tables.connection().rollback();
            isUnsupported = true;
            LOG.warn(
                    "The consumer [{}] cannot end the transactions of a frozen node; set idle_in_transaction_session_timeout for its role: {}",
                    consumerKey,
                    failed.getMessage());
        }
    }

    private void endFormerOwner(ConsumerTables tables, String name) throws SQLException {
        // A transaction otherwise keeps seeing the sessions as they were at its first look.
        List<Row> unused = tables.query("SELECT pg_stat_clear_snapshot()::text, 0");
        for (Row ended : tables.query(END_HOLDER, name, takeoverAge.toMillis() / 1000.0)) {
            LOG.warn(
                    "Ended the database session {}, in which a former owner held the consumer share [{}]",
                    ended.number(),
                    name);
        }
    }

    private static void reportHiddenHolder(ConsumerTables tables, String name) throws SQLException {
        for (Row holder : tables.query(FIND_HIDDEN_HOLDER, name)) {
            LOG.warn(
                    "The database session {} of another role holds the consumer share [{}], and this node may not end it."
                            + " Run: GRANT pg_read_all_stats, pg_signal_backend TO {}",
                    holder.number(),
                    name,
                    holder.text());
        }
    }

    /** Recognizes a revoked function, and a database that only has PostgreSQL's name and protocol. */
    private static boolean isMissingFeature(SQLException failed) {
        return ConsumerTables.hasSqlStateClass(failed, "0A")
                || (ConsumerTables.hasSqlStateClass(failed, "42") && !ConsumerTables.hasSqlStateClass(failed, "42P01"));
    }
}
