package dev.muster.persistence.postgresql;

import dev.muster.membership.record.Witness;
import dev.muster.membership.risk.CurrentRisks;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.health.JournalMetrics;
import dev.muster.persistence.health.StoreHealth;
import dev.muster.persistence.postgresql.connection.Database;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.persistence.reading.CurrentHistory;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.persistence.store.CommitNotices;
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

/**
 * The store in the PostgreSQL schema that {@code muster.persistence.postgresql} names, or that a
 * {@link PostgresqlSetup} leads to. ADR 41 describes the design.
 */
public final class PostgresqlStore extends DatabaseStore {

    private final ExtendedActorSystem system;
    private final StoreContext context;
    private final PostgresqlChangeLog changeLog;
    private final ViewStore views;

    private PostgresqlStore(ExtendedActorSystem system) {
        super(system);
        this.system = system;
        PostgresqlSettings settings =
                PostgresqlSettings.from(system.settings().config(), PostgresqlSetup.dataSourceOf(system));
        Database database = Database.open(settings, NodeThreads.of(system), JournalMetrics.of(system)::countUnclear);

        this.context = new StoreContext(
                database,
                new LogMaintainer(database, CommitNotices.of(system)),
                SerializationExtension.get(system),
                system.dispatcher());
        this.changeLog = new PostgresqlChangeLog(system, context);
        this.views = PostgresqlViewStore.beside(database, NodeThreads.of(system));
        context.log().start();
        database.onRisks(risks -> CurrentRisks.of(system).report(database, risks));
        StoreHealth.of(system).watch(database::fault);
        StoreHealth.of(system).watch(context.log().stalls()::fault);
    }

    /** Returns the PostgreSQL store of an actor system, and opens it on first use. */
    public static PostgresqlStore of(ClassicActorSystemProvider system) {
        return OpenStores.of(system).getOrOpen(PostgresqlStore.class, PostgresqlStore::new);
    }

    public Database database() {
        return context.database();
    }

    @Override
    public EntityJournal journalOf(String persistenceId) {
        return new PostgresqlEntityJournal(context, persistenceId);
    }

    @Override
    public Snapshots snapshots() {
        return new PostgresqlSnapshots(context);
    }

    @Override
    public States states() {
        return new PostgresqlStates(context.database(), changeLog.followedStates());
    }

    @Override
    public Erasures erasures() {
        return new PostgresqlErasures(context);
    }

    /** Schema version 1 accepts a snapshot that arrives after the erasure. */
    @Override
    public boolean erasesSnapshots() {
        return context.database().isSchemaUpgraded();
    }

    @Override
    public Restores restores() {
        return new PostgresqlRestores(context);
    }

    @Override
    public ChangeLog changeLog() {
        return changeLog;
    }

    @Override
    public Optional<ViewStore> viewStore() {
        return Optional.of(views);
    }

    @Override
    public StoreReader openReader() {
        return new PostgresqlStoreReader(context, CurrentHistory.of(system));
    }

    @Override
    public Witness witness(String clusterName) {
        return new PostgresqlWitness(context.database(), clusterName);
    }

    @Override
    public void close() {
        context.database().close();
    }

    StoreContext context() {
        return context;
    }
}
