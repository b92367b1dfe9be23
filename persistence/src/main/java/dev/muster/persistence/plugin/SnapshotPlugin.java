package dev.muster.persistence.plugin;

import dev.muster.persistence.store.SerializedValue;
import dev.muster.persistence.store.Snapshots;
import dev.muster.persistence.store.Store;
import java.util.Optional;
import java.util.function.Function;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.snapshot.japi.SnapshotStore;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.jspecify.annotations.Nullable;
import scala.concurrent.Future;

/** The Pekko snapshot store on a {@link Store}. */
public abstract class SnapshotPlugin extends SnapshotStore {
    private final Serialization serialization =
            SerializationExtension.get(context().system());
    private final Snapshots snapshots;

    protected SnapshotPlugin(Function<ActorSystem, Store> storeOf) {
        this.snapshots = storeOf.apply(context().system()).snapshots();
    }

    @Override
    public final Future<Optional<SelectedSnapshot>> doLoadAsync(
            String persistenceId, SnapshotSelectionCriteria criteria) {
        return PluginFutures.toScala(snapshots.loadNewest(persistenceId, criteria));
    }

    @Override
    @SuppressWarnings("NullAway") // Void is always null, but Pekko's signature is not annotated.
    public final Future<@Nullable Void> doSaveAsync(SnapshotMetadata metadata, Object snapshot) {
        return PluginFutures.toScalaVoid(snapshots.save(
                metadata,
                SerializedValue.serialize(serialization, snapshot),
                SerializedValue.serializeMetadata(serialization, metadata.metadata())));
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
        return PluginFutures.toScalaVoid(snapshots.delete(persistenceId, criteria));
    }
}
