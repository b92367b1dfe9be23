package dev.muster.persistence.sqlite;

import dev.muster.membership.record.Witness;
import dev.muster.membership.threads.NodeThreads;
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
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;

/** The store in the SQLite file that {@code muster.persistence.sqlite.file} names. */
public final class SqliteStore extends DatabaseStore {
    private final ExtendedActorSystem system;
    private final Serialization serialization;
    private final CommitNotices notices;
    private final OpenJournalFile file;
    private final SqliteChangeLog changeLog;
    private final ViewStore views;

    private SqliteStore(ExtendedActorSystem system) {
        super(system);
        this.system = system;
        this.serialization = SerializationExtension.get(system);
        this.notices = CommitNotices.of(system);
        this.file = OpenJournalFile.open(system);
        this.changeLog = new SqliteChangeLog(system, file);
        this.views = new SqliteViewStore(file, NodeThreads.of(system));
    }

    /** Returns the SQLite store of an actor system, and opens it on first use. */
    public static SqliteStore of(ClassicActorSystemProvider system) {
        return OpenStores.of(system).getOrOpen(SqliteStore.class, SqliteStore::new);
    }

    @Override
    public EntityJournal journalOf(String persistenceId) {
        return new SqliteEntityJournal(file, serialization, notices, persistenceId);
    }

    @Override
    public Snapshots snapshots() {
        return new SqliteSnapshots(file, serialization);
    }

    @Override
    public States states() {
        return new SqliteStates(file, changeLog.followedStates());
    }

    @Override
    public Erasures erasures() {
        return new SqliteErasures(file);
    }

    @Override
    public Restores restores() {
        return new SqliteRestores(file);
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
        return new SqliteStoreReader(system);
    }

    @Override
    public Witness witness(String clusterName) {
        return SqliteFile.witness(system, clusterName);
    }

    @Override
    public void close() {
        file.close();
    }
}
