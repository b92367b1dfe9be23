package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.datastax.oss.driver.api.core.ConsistencyLevel;
import com.datastax.oss.driver.api.core.cql.Row;
import com.datastax.oss.driver.api.core.servererrors.InvalidQueryException;
import dev.muster.membership.NodeId;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.Witness;
import dev.muster.membership.swim.MembershipView;
import dev.muster.persistence.plugin.ClusterRecordColumns;
import dev.muster.persistence.plugin.PluginFutures;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.cluster.Cluster;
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

    /** The write time is that of the fast fence's marks, so a node whose role may not use it stays unlisted. */
    private static final String ADD_NODE =
            "INSERT INTO ${keyspace}.store (name, made_second) VALUES (?, ?) USING TIMESTAMP ?";

    private final CassandraSession session;
    private final String clusterName;
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    /** This node, until the store knows that it can use tables of version 3. Null in a command. */
    private volatile @Nullable NodeId unlistedNode;

    public CassandraWitness(ClassicActorSystemProvider system, String clusterName) {
        this.session = CassandraSession.of(system).withPriority();
        this.clusterName = clusterName;
        this.unlistedNode = system.classicSystem().hasExtension(Cluster.lookup())
                ? MembershipView.toNodeId(Cluster.get(system).selfUniqueAddress())
                : null;
    }

    @Override
    public CompletionStage<ClusterRecord> read() {
        return listNodeForUpgrade()
                .thenCompose(listed -> session.bind(READ, clusterName))
                .thenCompose(query -> session.execute(query.setConsistencyLevel(ConsistencyLevel.SERIAL)))
                .thenApply(rows -> parseRecord(rows.one()))
                .exceptionallyCompose(this::handleMissingTable);
    }

    /** A node reads the record before it becomes a voter, so {@link KeyspaceUpgrade} finds a row for each new one. */
    private CompletableFuture<?> listNodeForUpgrade() {
        NodeId node = unlistedNode;
        return node == null
                ? completedFuture(true)
                : session.storeIdentity()
                        .thenCompose(store -> store.version() == CassandraSchema.VERSION
                                ? completedFuture(true)
                                : session.execute(
                                                ADD_NODE,
                                                KeyspaceUpgrade.rowOf(node),
                                                node.uid(),
                                                Erasure.TIMESTAMP_MICROS + System.currentTimeMillis())
                                        .thenApply(added -> true)
                                        .exceptionallyCompose(failure ->
                                                PluginFutures.unwrap(failure) instanceof InvalidQueryException
                                                        ? completedFuture(false)
                                                        : failedFuture(failure)))
                        .thenRun(() -> unlistedNode = null);
    }

    private static ClusterRecord parseRecord(@Nullable Row row) {
        return row == null
                ? ClusterRecord.NONE
                : ClusterRecordColumns.parse(
                        row.getLong("revision"),
                        row.getLong("cluster_id"),
                        stringOrEmpty(row, "voters"),
                        stringOrEmpty(row, "removed"));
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
        CompletableFuture<Boolean> isMissing = cause instanceof InvalidQueryException
                ? session.isTableMissing("cluster_record")
                : completedFuture(false);
        return isMissing.thenCompose(
                isConfirmed -> isConfirmed ? completedFuture(warnAboutMissingTable()) : failedFuture(cause));
    }

    private ClusterRecord warnAboutMissingTable() {
        if (!hasWarned.getAndSet(true)) {
            LOG.warn(
                    "The keyspace [{}] has no cluster_record table, so nodes that restart during a "
                            + "partition may form a second cluster. Add the table without downtime: ./muster "
                            + "ctl schema --apply",
                    session.settings().keyspace());
        }
        return ClusterRecord.UNKEPT;
    }

    /** A rejected write returns only the compared column, so the full record is read afterward. */
    @Override
    public CompletionStage<ClusterRecord> replace(ClusterRecord next) {
        Object[] values = {
            next.revision(),
            next.clusterId(),
            ClusterRecordColumns.voters(next),
            ClusterRecordColumns.removed(next),
            clusterName,
            next.revision() == 1 ? null : next.revision() - 1
        };
        return session.bind(WRITE, values)
                .thenCompose(write -> session.executeConditional(
                        write.setSerialConsistencyLevel(ConsistencyLevel.SERIAL), "the cluster record"))
                .thenCompose(result -> result.wasApplied() ? completedFuture(next) : read().toCompletableFuture());
    }
}
