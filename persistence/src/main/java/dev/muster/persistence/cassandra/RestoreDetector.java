package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.Row;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.view.ExpiringValue;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Notices that the keyspace has gone back to an earlier state. A node that writes counts up a row of its own in the
 * table {@code store}, and checks that the count never falls. It records a loss in that table, which stops the other
 * nodes too. Thread safe, provided that calls of {@link #check} do not overlap.
 */
final class RestoreDetector {
    private static final String LOSS_ROW = "detected_loss";

    private static final Logger LOG = OneLineLogger.of(RestoreDetector.class);
    private static final Duration ROW_LIFETIME = Duration.ofDays(8);
    private static final Duration CHECKED_LIFETIME = Duration.ofDays(7);

    /** No restore is faster than this. */
    private static final Duration MAX_AGE = Duration.ofSeconds(1);

    /** The replicas of these rows may be down while those of an entity are not. */
    private static final Duration MAX_WAIT = Duration.ofMillis(500);

    private static final String READ =
            "SELECT name, made_second FROM ${keyspace}.store WHERE name IN (?, '" + LOSS_ROW + "')";
    private static final String COUNT_UP = "UPDATE ${keyspace}.store USING TTL " + ROW_LIFETIME.toSeconds()
            + " SET made_second = ? WHERE name = ? IF made_second = ?";
    private static final String RECORD_LOSS = "INSERT INTO ${keyspace}.store (name) VALUES (?) IF NOT EXISTS";
    private static final String REMOVE_LOSS = "DELETE FROM ${keyspace}.store WHERE name = ? IF EXISTS";

    private record Count(long value, long sentNanos) {}

    private final String keyspace;
    private final NodeThreads threads;
    private final String rowName = "node-" + UUID.randomUUID();
    private final ExpiringValue<Boolean> recentRead =
            new ExpiringValue<>(MAX_AGE, System::nanoTime, this::readOrGiveUp);
    private volatile @Nullable OpenSession lastSession;
    private volatile Count acknowledged = new Count(0, 0);
    private volatile boolean hasWritten;
    private volatile boolean isLost;
    private volatile boolean isLossRecorded;

    RestoreDetector(String keyspace, NodeThreads threads) {
        this.keyspace = keyspace;
        this.threads = threads;
    }

    private String lossMessage() {
        return "The Cassandra keyspace [" + keyspace
                + "] has lost writes that it had acknowledged, probably because a backup was restored. Stop all nodes, restore the newer data if you can, and then run: muster ctl restored --they-are-stopped --keyspace "
                + keyspace;
    }

    static CompletableFuture<?> removeRecordedLoss(OpenSession session) {
        return execute(session, REMOVE_LOSS, DriverSettings.CONDITIONAL_PROFILE, LOSS_ROW);
    }

    void onWrite() {
        hasWritten = true;
    }

    Optional<String> describeLoss() {
        return isLost ? Optional.of(lossMessage()) : Optional.empty();
    }

    void requireNoKnownLoss() {
        if (isLost) {
            throw new IllegalStateException(lossMessage());
        }
    }

    CompletableFuture<?> requireNotRestored(OpenSession session) {
        lastSession = session;
        return recentRead.get().thenRun(this::requireNoKnownLoss);
    }

    /** For a node that is about to start, and can therefore wait for the read. */
    CompletableFuture<?> requireNoRecordedLoss(OpenSession session) {
        return read(session).handle((done, failure) -> true).thenRun(this::requireNoKnownLoss);
    }

    /** Checks the count, and raises it if this node has written since the last call. Never fails. */
    CompletableFuture<?> check(OpenSession session) {
        boolean countsUp = hasWritten;
        hasWritten = false;
        return read(session)
                .thenCompose(done -> countsUp && !isLost ? countUp(session) : completedFuture(true))
                .thenCompose(done -> isLost && !isLossRecorded
                        ? execute(session, RECORD_LOSS, DriverSettings.CONDITIONAL_PROFILE, LOSS_ROW)
                                .thenApply(recorded -> isLossRecorded = true)
                        : completedFuture(true))
                .exceptionally(failure -> {
                    if (countsUp) {
                        hasWritten = true;
                    }
                    return false;
                });
    }

    private CompletableFuture<Boolean> readOrGiveUp() {
        OpenSession session = lastSession;
        return session == null
                ? completedFuture(true)
                : threads.completeOnTimeout(read(session).exceptionally(failure -> false), false, MAX_WAIT);
    }

    private CompletableFuture<Boolean> read(OpenSession session) {
        Count expected = acknowledged;
        return execute(session, READ, DriverSettings.PROFILE, rowName).thenApply(rows -> {
            long stored = 0;
            for (Row row : rows.currentPage()) {
                if (LOSS_ROW.equals(row.getString("name"))) {
                    isLossRecorded = true;
                    onLoss();
                } else {
                    stored = row.getLong("made_second");
                }
            }
            compare(expected, stored);
            return true;
        });
    }

    /** A rejection shows the stored count, which is higher if an attempt with an unknown outcome was applied. */
    private CompletableFuture<Boolean> countUp(OpenSession session) {
        Count before = acknowledged;
        long sentNanos = System.nanoTime();
        return execute(
                        session,
                        COUNT_UP,
                        DriverSettings.CONDITIONAL_PROFILE,
                        before.value() + 1,
                        rowName,
                        before.value() == 0 ? null : before.value())
                .thenApply(result -> {
                    if (result.wasApplied()) {
                        acknowledged = new Count(before.value() + 1, sentNanos);
                        return true;
                    }
                    Row row = result.one();
                    long stored = row != null && row.getColumnDefinitions().contains("made_second")
                            ? row.getLong("made_second")
                            : 0;
                    compare(before, stored);
                    acknowledged = new Count(stored, before.sentNanos());
                    hasWritten = true;
                    return false;
                });
    }

    private void compare(Count expected, long stored) {
        if (stored < expected.value() && System.nanoTime() - expected.sentNanos() < CHECKED_LIFETIME.toNanos()) {
            onLoss();
        }
    }

    private synchronized void onLoss() {
        if (!isLost) {
            isLost = true;
            LOG.error("{}", lossMessage());
        }
    }

    private static CompletableFuture<AsyncResultSet> execute(
            OpenSession session, String cql, String profile, @Nullable Object... values) {
        return session.prepare(cql)
                .thenCompose(statement -> session.execute(statement.bind(values).setIdempotent(true), profile));
    }
}
