package dev.muster.persistence.sqlite;

import dev.muster.membership.store.StateFence;
import dev.muster.persistence.store.SerializedValue;
import dev.muster.persistence.store.States;
import dev.muster.persistence.view.FollowedStateTypes;
import java.util.concurrent.CompletableFuture;

/** The durable states in SQLite. Each write checks the fence and the revision in the transaction that stores it. */
final class SqliteStates implements States {
    private final OpenJournalFile file;
    private final FollowedStateTypes followedTypes;

    SqliteStates(OpenJournalFile file, FollowedStateTypes followedTypes) {
        this.followedTypes = followedTypes;
        this.file = file;
    }

    @Override
    public CompletableFuture<FencedState> acquireFence(String persistenceId) {
        return file.write(db -> StateTable.acquireFence(db, persistenceId));
    }

    @Override
    public CompletableFuture<?> write(String persistenceId, StateFence held, long revision, SerializedValue state) {
        StateTable.StateRow row = new StateTable.StateRow(persistenceId, revision, System.currentTimeMillis(), state);
        return file.write(db -> {
                    StateTable.write(db, row, held.epoch(), held.revision());
                    return revision;
                })
                .thenRun(() -> followedTypes.onStateCommitted(persistenceId));
    }

    @Override
    public CompletableFuture<Long> readRevision(String persistenceId) {
        return file.read(db -> StateTable.readRevision(db, persistenceId));
    }
}
