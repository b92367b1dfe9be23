package dev.muster.persistence.cassandra;

import dev.muster.membership.record.Witness;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.persistence.store.DatabaseStore;
import dev.muster.persistence.store.EntityJournal;
import dev.muster.persistence.store.Erasures;
import dev.muster.persistence.store.OpenStores;
import dev.muster.persistence.store.Restores;
import dev.muster.persistence.store.Snapshots;
import dev.muster.persistence.store.States;
import dev.muster.persistence.view.ChangeLog;
import dev.muster.persistence.view.ViewStore;
import java.util.Optional;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.serialization.SerializationExtension;

/** The store in the Cassandra keyspace that {@code muster.persistence.cassandra.keyspace} names. */
public final class CassandraKeyspaceStore extends DatabaseStore {
    private final ExtendedActorSystem system;
    private final CassandraEntityJournal.Services journalServices;
    private final CassandraStates states;
    private final ChangeLog changeLog;

    private CassandraKeyspaceStore(ExtendedActorSystem system) {
        super(system);
        this.system = system;
        this.journalServices = CassandraEntityJournal.Services.of(system);
        StateIndex stateIndex = new StateIndex(journalServices.session(), journalServices.clock());
        this.states = new CassandraStates(journalServices.session(), journalServices.metrics(), stateIndex);
        this.changeLog = new CassandraChangeLog(system, stateIndex, states);
    }

    /** Returns the Cassandra store of an actor system, and opens it on first use. */
    public static CassandraKeyspaceStore of(ClassicActorSystemProvider system) {
        return OpenStores.of(system).getOrOpen(CassandraKeyspaceStore.class, CassandraKeyspaceStore::new);
    }

    @Override
    public EntityJournal journalOf(String persistenceId) {
        return new CassandraEntityJournal(journalServices, persistenceId);
    }

    @Override
    public Snapshots snapshots() {
        return new CassandraSnapshots(CassandraSession.of(system), SerializationExtension.get(system));
    }

    @Override
    public States states() {
        return states;
    }

    @Override
    public Erasures erasures() {
        return new CassandraErasures(journalServices);
    }

    @Override
    public Restores restores() {
        return new CassandraRestores(journalServices.session(), journalServices.clock());
    }

    @Override
    public ChangeLog changeLog() {
        return changeLog;
    }

    @Override
    public Optional<ViewStore> viewStore() {
        return Optional.empty();
    }

    @Override
    public StoreReader openReader() {
        return new CassandraStoreReader(system);
    }

    @Override
    public Witness witness(String clusterName) {
        return new CassandraWitness(system, clusterName);
    }

    /** Does nothing, because the driver's session ends with the actor system. */
    @Override
    public void close() {}
}
