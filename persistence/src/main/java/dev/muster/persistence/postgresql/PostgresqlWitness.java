package dev.muster.persistence.postgresql;

import dev.muster.membership.record.ActivityWitness;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.persistence.plugin.ClusterRecordColumns;
import dev.muster.persistence.postgresql.connection.Database;
import dev.muster.persistence.postgresql.connection.PostgresqlSchema;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Stores a cluster's membership record in the {@code cluster_record} table. */
public final class PostgresqlWitness implements ActivityWitness {
    /**
     * Releases that do not answer challenges poll the event log at least once a second, with a statement that later
     * releases do not use. An idle session may be that of a paused node, or one that a lost host or a pooler has left
     * open, so it counts for a limited time.
     *
     * <p>The server shows only each session's last statement, and behind a pooler the next client overwrites that. The
     * query therefore takes a sample every millisecond for one poll interval. The function's argument is always null,
     * but makes it run again for each sample.
     */
    private static final String FIND_EARLIER_RELEASE = """
            WITH RECURSIVE sample(is_found) AS (
                VALUES (false) UNION ALL
                SELECT EXISTS (
                    SELECT FROM pg_stat_get_activity(CASE WHEN is_found THEN 0 END) a
                    JOIN pg_database d ON d.oid = a.datid
                    WHERE datname = current_database() AND starts_with(query, ?)
                        AND query_start > now() - interval '2 minutes')
                FROM sample
                WHERE NOT is_found AND clock_timestamp() < now() + ? * interval '1 millisecond'
                    AND concat(pg_sleep(0.001), pg_stat_clear_snapshot()) = '')
            SELECT bool_or(is_found) FROM sample""";

    private static final long SAMPLING_MILLIS = 1_100;

    private final Database database;
    private final String clusterName;

    public PostgresqlWitness(Database database, String clusterName) {
        this.database = database;
        this.clusterName = clusterName;
    }

    /** Reads in a writing transaction, whose commit ensures that a synchronous standby has the record too. */
    @Override
    public CompletionStage<ClusterRecord> read() {
        return replace(ClusterRecord.NONE);
    }

    @Override
    public CompletionStage<ClusterRecord> replace(ClusterRecord next) {
        return database.control().run(session -> {
            List<ClusterRecord> stored = new ArrayList<>();
            session.write(
                    "SELECT * FROM muster.replace_cluster_record(?, ?, ?, ?, ?, ?, ?)",
                    List.of(
                            clusterName,
                            next.revision(),
                            next.clusterId(),
                            ClusterRecordColumns.voters(next),
                            ClusterRecordColumns.removed(next)),
                    row -> stored.add(ClusterRecordColumns.parse(
                            row.getLong("revision"),
                            row.getLong("cluster_id"),
                            row.getString("voters"),
                            row.getString("removed"))));
            return stored.isEmpty() ? ClusterRecord.NONE : stored.get(0);
        });
    }

    @Override
    public CompletionStage<Boolean> isEarlierReleaseActive(ClusterRecord record, boolean mayShareLocks) {
        String poll = PostgresqlSchema.qualify(
                "SELECT * FROM muster.advance_log(", database.settings().schema());
        long millis = Math.min(SAMPLING_MILLIS, database.settings().timeout().toMillis() / 2);
        return database.reads()
                .run(session -> session.list(FIND_EARLIER_RELEASE, List.of(poll, millis), row -> row.getBoolean(1))
                        .get(0));
    }
}
