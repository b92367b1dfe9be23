package dev.muster.persistence.cassandra;

import com.typesafe.config.Config;
import dev.muster.membership.record.Witness;
import dev.muster.membership.risk.Risk;
import dev.muster.membership.threads.NodeThreads;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.ActorSystem;

/** Startup checks and cluster record access for the Cassandra store. A node calls these methods while it starts. */
public final class CassandraStore {
    /** The store's identity, and what is unsafe about its setup. */
    public record Inspection(String identity, List<Risk> risks) {}

    private CassandraStore() {}

    /**
     * Verifies that the store is usable by opening a session and closing it again. Creates missing tables if
     * {@code muster.persistence.cassandra.schema} is {@code created}. Blocks for up to 30 s if the servers do not
     * respond.
     *
     * @param config the root configuration of an actor system
     * @return the identity of the store, chosen at random when its tables were created. Two nodes share a store if and
     *     only if they get the same identity
     * @throws IllegalArgumentException if a setting is missing or out of range; the message gives the key, the allowed
     *     range and the value
     * @throws IllegalStateException if the store cannot be used; the message gives the cause and the remedy
     */
    public static String check(Config config) {
        return inspect(config).identity();
    }

    /** Is like {@link #check}, but also returns the risks. */
    public static Inspection inspect(Config config) {
        try (NodeThreads threads = NodeThreads.standalone("muster-cassandra-check")) {
            CassandraSettings settings = CassandraSettings.from(config);
            return DriverSessions.await(DriverSessions.open(threads, settings, new CassandraLogins())
                    .thenCompose(open -> {
                        String identity = open.storeIdentity().identity().toString();
                        CompletableFuture<Inspection> inspection = new RestoreDetector(settings.keyspace(), threads)
                                .requireNoRecordedLoss(open)
                                .thenCompose(intact -> CassandraRisks.find(
                                        open.session(),
                                        settings,
                                        open.storeIdentity().version()))
                                .thenApply(risks -> new Inspection(identity, risks));
                        return inspection
                                .handle((result, failure) -> true)
                                .thenCompose(done -> open.session().closeAsync())
                                .thenCompose(closed -> inspection);
                    }));
        }
    }

    /**
     * Returns a {@link Witness} that stores the membership record of the cluster {@code clusterName} in Cassandra. It
     * is usable until {@code system} terminates.
     */
    public static Witness witness(ActorSystem system, String clusterName) {
        return new CassandraWitness(system, clusterName);
    }
}
