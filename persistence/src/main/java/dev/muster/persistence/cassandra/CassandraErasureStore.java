package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.cql.Row;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * Implements {@link ErasureStore}. The jobs are rows of the table {@code news} under {@link ErasureList#TYPE}, which no
 * reader of events asks for. They never expire, even if the table has a default time to live.
 *
 * <p>The column {@code persistence_id} holds {@code end/id/epoch}, {@code first_nr} the attempt's highest sequence
 * number and {@code last_nr} its start. Each attempt thus has a row of its own.
 */
final class CassandraErasureStore implements ErasureStore {
    private static final String ADD_SECOND =
            "INSERT INTO ${keyspace}.news_second (entity_type, day, second) VALUES (?, ?, ?) USING TTL 0";
    private static final String ADD_JOB =
            "INSERT INTO ${keyspace}.news (entity_type, second, slice_group, persistence_id, first_nr, last_nr)"
                    + " VALUES (?, ?, 0, ?, ?, ?) USING TTL 0";
    private static final String WHERE_SECOND = " WHERE entity_type = ? AND second = ? AND slice_group = 0";
    private static final String REMOVE_JOB = "DELETE FROM ${keyspace}.news USING TIMESTAMP " + Erasure.TIMESTAMP_MICROS
            + WHERE_SECOND + " AND persistence_id = ? AND first_nr = ?";
    private static final String SELECT_JOBS =
            "SELECT persistence_id, first_nr, last_nr FROM ${keyspace}.news" + WHERE_SECOND;
    private static final String DELETE_SNAPSHOTS = "DELETE FROM ${keyspace}.snapshot USING TIMESTAMP "
            + Erasure.TIMESTAMP_MICROS + " WHERE persistence_id = ? AND sequence_nr >= 0 AND sequence_nr < ?";

    private final CassandraSession session;

    /** The second that this node has most recently recorded as having jobs. */
    private volatile long addedSecond;

    CassandraErasureStore(CassandraSession session) {
        this.session = session;
    }

    @Override
    public CompletableFuture<?> add(Job job) {
        ErasureAttempt attempt = job.attempt();
        long second = job.second();
        CompletableFuture<?> added = session.execute(
                ADD_JOB,
                ErasureList.TYPE,
                second,
                keyOf(attempt),
                attempt.highestSequenceNr(),
                attempt.startSequenceNr());
        return second == addedSecond
                ? added
                : CompletableFuture.allOf(
                        added,
                        session.execute(ADD_SECOND, ErasureList.TYPE, second / EventIndexTables.SECONDS_PER_DAY, second)
                                .thenRun(() -> addedSecond = second));
    }

    @Override
    public CompletableFuture<?> remove(Job job) {
        return session.execute(
                REMOVE_JOB,
                ErasureList.TYPE,
                job.second(),
                keyOf(job.attempt()),
                job.attempt().highestSequenceNr());
    }

    @Override
    public CompletableFuture<List<Job>> readJobs(long second, int limit) {
        return session.queryAllRows(SELECT_JOBS + " LIMIT ?", ErasureList.TYPE, second, limit)
                .thenApply(
                        rows -> rows.stream().map(row -> parseJob(row, second)).toList());
    }

    @Override
    public CompletableFuture<List<Job>> readJobs(long second, String persistenceId, long endSequenceNr) {
        String prefix = endSequenceNr + "/" + persistenceId + "/";
        // An epoch begins with a digit, and the colon follows the digits.
        return session.queryAllRows(
                        SELECT_JOBS + " AND persistence_id > ? AND persistence_id < ?",
                        ErasureList.TYPE,
                        second,
                        prefix,
                        prefix + ":")
                .thenApply(rows -> rows.stream()
                        .map(row -> parseJob(row, second))
                        .filter(job -> job.attempt().persistenceId().equals(persistenceId))
                        .toList());
    }

    @Override
    public CompletableFuture<?> deleteSnapshotsBelow(String snapshotId, long endSequenceNr) {
        return session.execute(DELETE_SNAPSHOTS, snapshotId, endSequenceNr);
    }

    private static String keyOf(ErasureAttempt attempt) {
        return attempt.endSequenceNr() + "/" + attempt.persistenceId() + "/" + attempt.epoch();
    }

    private static Job parseJob(Row row, long second) {
        String key = Objects.requireNonNull(row.getString("persistence_id"));
        int idStart = key.indexOf('/') + 1;
        int idEnd = key.lastIndexOf('/');
        return new Job(
                second,
                new ErasureAttempt(
                        key.substring(idStart, idEnd),
                        row.getLong("last_nr"),
                        row.getLong("first_nr"),
                        Long.parseLong(key.substring(0, idStart - 1)),
                        Long.parseLong(key.substring(idEnd + 1))));
    }
}
