package dev.muster.persistence.postgresql;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.Witness;
import dev.muster.persistence.plugin.NodeListFormat;
import dev.muster.persistence.postgresql.connection.Database;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;

/** Stores a cluster's membership record in the {@code cluster_record} table. */
public final class PostgresqlWitness implements Witness {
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
                            NodeListFormat.format(next.voters()),
                            NodeListFormat.format(next.out())),
                    row -> stored.add(new ClusterRecord(
                            row.getLong("revision"),
                            row.getLong("cluster_id"),
                            new TreeSet<>(NodeListFormat.parse(row.getString("voters"))),
                            NodeListFormat.parse(row.getString("removed")))));
            return stored.isEmpty() ? ClusterRecord.NONE : stored.get(0);
        });
    }
}
