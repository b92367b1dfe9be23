package dev.muster.persistence.store;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;

/**
 * The snapshots in a store. They need no fence: a snapshot covers only acknowledged events, so even a stale owner saves
 * a state that was correct at its sequence number.
 */
public interface Snapshots {
    /** Returns the matching snapshot with the highest sequence number, if there is one. */
    CompletableFuture<Optional<SelectedSnapshot>> loadNewest(String snapshotId, SnapshotSelectionCriteria criteria);

    /** Stores a snapshot, replacing any with the same id and sequence number. */
    CompletableFuture<?> save(SnapshotMetadata metadata, SerializedValue payload, SerializedValue userMetadata);

    /** Deletes all matching snapshots. */
    CompletableFuture<?> delete(String snapshotId, SnapshotSelectionCriteria criteria);
}
