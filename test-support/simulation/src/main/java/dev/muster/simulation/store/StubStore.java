package dev.muster.simulation.store;

import dev.muster.membership.store.AcquiredState;
import dev.muster.membership.store.Snapshot;
import dev.muster.membership.store.SnapshotRange;
import dev.muster.membership.store.StateFence;
import dev.muster.membership.store.Store;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A store that supports no operation, for tests that override those they expect. */
public abstract class StubStore implements Store {
    @Override
    public CompletableFuture<Optional<Snapshot>> loadSnapshot(String snapshotId, SnapshotRange range) {
        throw new AssertionError("unexpected load of a snapshot");
    }

    @Override
    public CompletableFuture<?> saveSnapshot(Snapshot snapshot) {
        throw new AssertionError("unexpected snapshot");
    }

    @Override
    public CompletableFuture<?> deleteSnapshots(String snapshotId, SnapshotRange range) {
        throw new AssertionError("unexpected deletion of snapshots");
    }

    @Override
    public CompletableFuture<AcquiredState> acquireState(String persistenceId) {
        throw new AssertionError("unexpected read of a state");
    }

    @Override
    public CompletableFuture<?> writeState(
            String persistenceId, StateFence held, long revision, @Nullable Object state) {
        throw new AssertionError("unexpected write of a state");
    }

    @Override
    public CompletableFuture<Long> readStateRevision(String persistenceId) {
        throw new AssertionError("unexpected read of a revision");
    }
}
