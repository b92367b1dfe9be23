package dev.muster.persistence.sqlite;

import dev.muster.persistence.plugin.HeldEpochs;
import dev.muster.persistence.plugin.SerializedValue;
import dev.muster.persistence.plugin.StateStorePlugin;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.state.javadsl.GetObjectResult;

/**
 * The Pekko durable state plugin for SQLite, which uses the journal's file. Select it with
 * {@code pekko.persistence.state.plugin = "muster.persistence.sqlite.state"}.
 *
 * <p>Each write checks the fence and the revision in the transaction that stores it. Reading a state acquires its
 * fence, so only the entity itself should read through this plugin.
 */
public final class SqliteStateStore extends StateStorePlugin {
    private final SqliteStore store;
    private final ExtendedActorSystem system;
    private final HeldEpochs heldEpochs = new HeldEpochs();

    /**
     * Opens the file set in {@code muster.persistence.sqlite.file}, and keeps it open until the actor system
     * terminates. Pekko calls this constructor by reflection.
     */
    public SqliteStateStore(ExtendedActorSystem system) {
        super(system);
        this.system = system;
        this.store = SqliteStore.open(system);
        system.registerOnTermination(store::close);
    }

    @Override
    protected CompletableFuture<GetObjectResult<Object>> acquireFenceAndRead(String persistenceId) {
        return store.write(db -> StateTable.acquireFence(db, persistenceId))
                .thenApplyAsync(
                        fenced -> {
                            heldEpochs.recordAcquired(persistenceId, fenced.epoch());
                            heldEpochs.recordAcknowledgedRevision(persistenceId, fenced.revision());
                            return toGetObjectResult(fenced.state(), fenced.revision());
                        },
                        system.dispatcher());
    }

    @Override
    protected CompletableFuture<?> write(String persistenceId, long revision, SerializedValue state) {
        return write(persistenceId, db -> revision, state);
    }

    @Override
    protected CompletableFuture<?> delete(String persistenceId) {
        return write(persistenceId, db -> StateTable.readRevision(db, persistenceId) + 1, SerializedValue.ABSENT);
    }

    private CompletableFuture<?> write(
            String persistenceId, JournalConnection.SqlWork<Long> nextRevision, SerializedValue state) {
        long heldEpoch = heldEpochs.epochOf(persistenceId);
        long confirmed = heldEpochs.confirmedRevision(persistenceId);
        long nowMillis = System.currentTimeMillis();
        return store.write(db -> {
                    long revision = nextRevision.run(db);
                    StateTable.StateRow row = new StateTable.StateRow(persistenceId, revision, nowMillis, state);
                    StateTable.write(db, row, heldEpoch, confirmed);
                    return revision;
                })
                .thenAccept(revision -> heldEpochs.recordAcknowledgedRevision(persistenceId, revision));
    }
}
