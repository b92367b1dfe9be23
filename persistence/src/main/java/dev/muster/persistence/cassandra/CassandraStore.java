package dev.muster.persistence.cassandra;

import com.typesafe.config.Config;
import dev.muster.membership.Witness;
import org.apache.pekko.actor.ActorSystem;

/** The store as a node looks at it before it starts. */
public final class CassandraStore {
    private CassandraStore() {}

    /**
     * Opens a session and closes it again; makes the tables if they are missing and the settings say so. Takes up to 30 s if the
     * servers do not answer.
     *
     * @param config a whole configuration, that of an actor system
     * @return the identity of the store, chosen at random when its tables were made. Two nodes share a store exactly if they find the same
     *     one
     * @throws IllegalArgumentException if a setting is missing or out of range: key, range and value
     * @throws IllegalStateException if the store cannot be used: one sentence that says why and what to do
     */
    public static String check(Config config) {
        return DriverSessions.await(DriverSessions.open(CassandraSettings.from(config))
                .thenCompose(open -> open.session()
                        .closeAsync()
                        .thenApply(closed -> open.storeIdentity().identity().toString())));
    }

    /** What keeps the record of the cluster {@code clusterName}; lasts as long as the actor system. */
    public static Witness witness(ActorSystem system, String clusterName) {
        return new CassandraWitness(system, clusterName);
    }
}
