package dev.muster.sharding.core.entity;

import dev.muster.sharding.core.storage.EntityStorage;
import dev.muster.sharding.core.storage.EntityStorage.Report;
import dev.muster.sharding.core.storage.EntityStorage.Result;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.Props;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.DeleteMessagesFailure;
import org.apache.pekko.persistence.DeleteMessagesSuccess;
import org.apache.pekko.persistence.DeleteSnapshotsFailure;
import org.apache.pekko.persistence.DeleteSnapshotsSuccess;
import org.apache.pekko.persistence.RecoveryCompleted;
import org.apache.pekko.persistence.SaveSnapshotFailure;
import org.apache.pekko.persistence.SaveSnapshotSuccess;
import org.apache.pekko.persistence.SnapshotOffer;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.jspecify.annotations.Nullable;

/**
 * Stores the IDs of one shard's active entities in the journal, so that they are reactivated when the shard starts on
 * another node. An entity handles no request until it is on the list. The parent of this actor is the shard's owner
 * actor, which replaces it when it fails.
 */
public final class RememberedEntitiesActor extends AbstractPersistentActor {
    private static final int SNAPSHOT_EVERY = 1000;

    private final String typeName;
    private final int shard;
    private final Set<String> entityIds = new TreeSet<>();
    /**
     * The entities being erased, keyed by the sequence number of their removal event. Each waits until all events and
     * snapshots that contain its ID have been deleted.
     */
    private final SortedMap<Long, Activation> pendingErasures = new TreeMap<>();

    private int eventsSinceSnapshot;

    /**
     * Adds an entity that is being activated. It receives a report from {@code EntityStorage.NONE} on success or
     * failure.
     */
    public record Add(Activation entity) implements NoSerializationVerificationNeeded {}

    /** Removes an entity that was passivated, so that it is not reactivated automatically. */
    public record Remove(String entityId) implements NoSerializationVerificationNeeded, DeadLetterSuppression {}

    /**
     * Removes an erased entity and deletes the history that contains its ID. It receives a report from
     * {@code EntityStorage.NONE} on success or failure.
     */
    public record Erase(Activation entity) implements NoSerializationVerificationNeeded {}

    /** Sent to the owner actor after recovery, with the entities to reactivate. */
    public record Recovered(List<String> entityIds) implements NoSerializationVerificationNeeded {}

    private RememberedEntitiesActor(String typeName, int shard) {
        this.typeName = typeName;
        this.shard = shard;
    }

    public static Props props(String typeName, int shard) {
        return Props.create(RememberedEntitiesActor.class, () -> new RememberedEntitiesActor(typeName, shard));
    }

    /**
     * Cannot collide with an entity's persistence ID, which starts with a type name. It is stored in journals, so it
     * must not change.
     */
    @Override
    public String persistenceId() {
        return persistenceId(typeName, shard);
    }

    /** Returns the persistence ID of a shard's list. */
    public static String persistenceId(String typeName, int shard) {
        return "$roster|" + typeName + "|" + shard;
    }

    @Override
    public Receive createReceiveRecover() {
        return receiveBuilder()
                .match(SnapshotOffer.class, offer -> recover((RememberedEntities) offer.snapshot()))
                .match(RememberedEntities.class, this::recover)
                .match(
                        RecoveryCompleted.class,
                        completed -> getContext().getParent().tell(new Recovered(List.copyOf(entityIds)), getSelf()))
                .build();
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(Add.class, this::onAdd)
                .match(Remove.class, remove -> persistRemoval(remove.entityId(), this::snapshotIfDue))
                .match(Erase.class, this::onErase)
                // A snapshot makes the earlier events and snapshots obsolete. If a deletion fails, the next snapshot
                // retries it.
                .match(
                        SaveSnapshotSuccess.class,
                        saved -> deleteMessages(saved.metadata().sequenceNr()))
                .match(
                        SaveSnapshotFailure.class,
                        failed -> completeErasuresUpTo(failed.metadata().sequenceNr(), Result.FAILED, failed.cause()))
                .match(DeleteMessagesSuccess.class, deleted -> deleteSnapshots(snapshotsBefore(deleted.toSequenceNr())))
                .match(
                        DeleteMessagesFailure.class,
                        failed -> completeErasuresUpTo(failed.toSequenceNr(), Result.FAILED, failed.cause()))
                .match(
                        DeleteSnapshotsSuccess.class,
                        deleted -> completeErasuresUpTo(deleted.criteria().maxSequenceNr() + 1, Result.SUCCEEDED, null))
                .match(
                        DeleteSnapshotsFailure.class,
                        failed -> completeErasuresUpTo(
                                failed.criteria().maxSequenceNr() + 1, Result.FAILED, failed.cause()))
                .build();
    }

    /** Reports a failure to an entity because the list cannot be changed now. */
    public static void reportUnavailable(Activation entity) {
        reportResult(
                entity,
                Result.FAILED,
                new IllegalStateException("the list of remembered entities could not be written"));
    }

    private static void reportResult(Activation entity, Result result, @Nullable Throwable cause) {
        entity.tell(new Report(EntityStorage.NONE, result, cause));
    }

    /** Reports a result to the entities whose removal event has at most the given sequence number. */
    private void completeErasuresUpTo(long sequenceNr, Result result, @Nullable Throwable cause) {
        SortedMap<Long, Activation> completed = pendingErasures.headMap(sequenceNr + 1);
        completed.values().forEach(entity -> reportResult(entity, result, cause));
        completed.clear();
    }

    private static SnapshotSelectionCriteria snapshotsBefore(long sequenceNr) {
        return SnapshotSelectionCriteria.create(sequenceNr - 1, Long.MAX_VALUE);
    }

    private void onAdd(Add add) {
        String entityId = add.entity().entityId();
        if (entityIds.add(entityId)) {
            persistAsync(new RememberedEntities(typeName, List.of(entityId), List.of()), stored -> {
                snapshotIfDue();
                reportResult(add.entity(), Result.SUCCEEDED, null);
            });
        } else {
            reportResult(add.entity(), Result.SUCCEEDED, null);
        }
    }

    private void persistRemoval(String entityId, Runnable afterPersist) {
        entityIds.remove(entityId);
        persistAsync(new RememberedEntities(typeName, List.of(), List.of(entityId)), stored -> afterPersist.run());
    }

    private void onErase(Erase erase) {
        persistRemoval(erase.entity().entityId(), () -> {
            pendingErasures.put(lastSequenceNr(), erase.entity());
            takeSnapshot();
        });
    }

    /**
     * Takes a snapshot after enough events. It may include changes that are not written yet, which is safe because
     * replaying them is idempotent.
     */
    private void snapshotIfDue() {
        eventsSinceSnapshot++;
        if (eventsSinceSnapshot >= SNAPSHOT_EVERY) {
            takeSnapshot();
        }
    }

    private void takeSnapshot() {
        eventsSinceSnapshot = 0;
        saveSnapshot(new RememberedEntities(typeName, List.copyOf(entityIds), List.of()));
    }

    private void recover(RememberedEntities stored) {
        entityIds.addAll(stored.added());
        stored.removed().forEach(entityIds::remove);
        eventsSinceSnapshot++;
    }
}
