package dev.muster.persistence.plugin;

import dev.muster.membership.store.Store;
import java.util.Optional;
import java.util.function.Function;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.snapshot.japi.SnapshotStore;
import org.jspecify.annotations.Nullable;
import scala.concurrent.Future;

/** The Pekko snapshot store on a {@link Store}. */
public abstract class SnapshotPlugin extends SnapshotStore {
    private final Store store;

    protected SnapshotPlugin(Function<ActorSystem, Store> storeOf) {
        this.store = storeOf.apply(context().system());
    }

    @Override
    public final Future<Optional<SelectedSnapshot>> doLoadAsync(
            String persistenceId, SnapshotSelectionCriteria criteria) {
        return PluginFutures.toScala(store.loadSnapshot(persistenceId, PekkoValues.toRange(criteria))
                .thenApply(found ->
                        found.map(newest -> SelectedSnapshot.create(PekkoValues.metadataOf(newest), newest.state()))));
    }

    @Override
    @SuppressWarnings("NullAway") // Void is always null, but Pekko's signature is not annotated.
    public final Future<@Nullable Void> doSaveAsync(SnapshotMetadata metadata, Object snapshot) {
        return PluginFutures.toScalaVoid(store.saveSnapshot(PekkoValues.toSnapshot(metadata, snapshot)));
    }

    /** Deletes one snapshot. A timestamp of 0 matches any. */
    @Override
    @SuppressWarnings("NullAway") // Void is always null, but Pekko's signature is not annotated.
    public final Future<@Nullable Void> doDeleteAsync(SnapshotMetadata metadata) {
        long millis = metadata.timestamp();
        return doDeleteAsync(
                metadata.persistenceId(),
                new SnapshotSelectionCriteria(
                        metadata.sequenceNr(), millis == 0 ? Long.MAX_VALUE : millis, metadata.sequenceNr(), millis));
    }

    @Override
    @SuppressWarnings("NullAway") // Void is always null, but Pekko's signature is not annotated.
    public final Future<@Nullable Void> doDeleteAsync(String persistenceId, SnapshotSelectionCriteria criteria) {
        return PluginFutures.toScalaVoid(store.deleteSnapshots(persistenceId, PekkoValues.toRange(criteria)));
    }
}
