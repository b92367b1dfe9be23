package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.datastax.oss.driver.api.core.ConsistencyLevel;
import com.datastax.oss.driver.api.core.cql.Row;
import com.datastax.oss.driver.api.core.servererrors.InvalidQueryException;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.Witness;
import dev.muster.persistence.plugin.NodeListFormat;
import dev.muster.persistence.plugin.PluginFutures;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Stores a cluster's membership record in the {@code cluster_record} table. All requests use {@code SERIAL} regardless
 * of the driver's settings, because with {@code LOCAL_SERIAL} two data centers could each form a cluster.
 */
public final class CassandraWitness implements Witness {
    private static final Logger LOG = OneLineLogger.of(CassandraWitness.class);

    private static final String READ =
            "SELECT revision, cluster_id, voters, removed FROM ${keyspace}.cluster_record WHERE name = ?";
    private static final String WRITE = "UPDATE ${keyspace}.cluster_record"
            + " SET revision = ?, cluster_id = ?, voters = ?, removed = ? WHERE name = ? IF revision = ?";

    private final CassandraSession session;
    private final String clusterName;
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    public CassandraWitness(ClassicActorSystemProvider system, String clusterName) {
        this.session = CassandraSession.of(system).withPriority();
        this.clusterName = clusterName;
    }

    @Override
    public CompletionStage<ClusterRecord> read() {
        return session.bind(READ, clusterName)
                .thenCompose(query -> session.execute(query.setConsistencyLevel(ConsistencyLevel.SERIAL)))
                .thenApply(rows -> parseRecord(rows.one()))
                .exceptionallyCompose(this::handleMissingTable);
    }

    private static ClusterRecord parseRecord(@Nullable Row row) {
        return row == null
                ? ClusterRecord.NONE
                : new ClusterRecord(
                        row.getLong("revision"),
                        row.getLong("cluster_id"),
                        new TreeSet<>(NodeListFormat.parse(stringOrEmpty(row, "voters"))),
                        NodeListFormat.parse(stringOrEmpty(row, "removed")));
    }

    private static String stringOrEmpty(Row row, String column) {
        String text = row.getString(column);
        return text == null ? "" : text;
    }

    /**
     * Turns the error for a missing {@code cluster_record} table, which keyspaces of earlier releases lack, into one
     * warning and {@link ClusterRecord#UNKEPT}. Any other failure is passed on.
     */
    private CompletableFuture<ClusterRecord> handleMissingTable(Throwable failure) {
        Throwable cause = PluginFutures.unwrap(failure);
        if (!(cause instanceof InvalidQueryException)) {
            return CompletableFuture.failedFuture(cause);
        }
        if (!hasWarned.getAndSet(true)) {
            LOG.warn(
                    "The keyspace [{}] has no cluster_record table, so nodes that restart during a "
                            + "partition may form a second cluster. Add the table without downtime: ./muster "
                            + "ctl schema --apply",
                    session.settings().keyspace());
        }
        return completedFuture(ClusterRecord.UNKEPT);
    }

    /** A rejected write returns only the compared column, so the full record is read afterward. */
    @Override
    public CompletionStage<ClusterRecord> replace(ClusterRecord next) {
        Object[] values = {
            next.revision(),
            next.clusterId(),
            NodeListFormat.format(next.voters()),
            NodeListFormat.format(next.out()),
            clusterName,
            next.revision() == 1 ? null : next.revision() - 1
        };
        return session.bind(WRITE, values)
                .thenCompose(write -> session.executeConditional(
                        write.setSerialConsistencyLevel(ConsistencyLevel.SERIAL), "the cluster record"))
                .thenCompose(result -> result.wasApplied() ? completedFuture(next) : read().toCompletableFuture());
    }
}
