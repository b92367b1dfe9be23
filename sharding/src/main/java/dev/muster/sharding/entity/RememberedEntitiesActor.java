package dev.muster.sharding.entity;

import dev.muster.sharding.storage.EntityStorage;
import dev.muster.sharding.storage.EntityStorage.Report;
import dev.muster.sharding.storage.EntityStorage.Result;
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
 * Keeps a list of the entities of one shard that are in memory, in the journal, so that they come back wherever the shard goes. An entity handles
 * nothing before it is on the list. The parent of this actor is the shard's owner actor, which replaces it when it fails.
 */
public final class RememberedEntitiesActor extends AbstractPersistentActor {
    private static final int SNAPSHOT_EVERY = 1000;

    private final String typeName;
    private final int shard;
    private final Set<String> entityIds = new TreeSet<>();
    /** Those to be erased, by the number of the event that took them off the list: they wait until no event or snapshot up to it is left. */
    private final SortedMap<Long, Activation> pendingErasures = new TreeMap<>();

    private int eventsSinceSnapshot;

    /** An entity comes into memory; it gets a report from {@code EntityStorage.NONE} when it is on the list, or could not be added. */
    public record Add(Activation entity) implements NoSerializationVerificationNeeded {}

    /** An entity has left memory, and is not to come back by itself. */
    public record Remove(String entityId) implements NoSerializationVerificationNeeded, DeadLetterSuppression {}

    /** An entity is erased; it gets a report from {@code EntityStorage.NONE} when its id is not stored here any more, or could not be deleted. */
    public record Erase(Activation entity) implements NoSerializationVerificationNeeded {}

    /** To the owner actor: these were in memory. */
    public record Recovered(List<String> entityIds) implements NoSerializationVerificationNeeded {}

    private RememberedEntitiesActor(String typeName, int shard) {
        this.typeName = typeName;
        this.shard = shard;
    }

    public static Props props(String typeName, int shard) {
        return Props.create(RememberedEntitiesActor.class, () -> new RememberedEntitiesActor(typeName, shard));
    }

    /** No entity has such an id: theirs begin with the name of their type. Journals have it, so it must not change. */
    @Override
    public String persistenceId() {
        return persistenceId(typeName, shard);
    }

    /** The id under which the list of a shard is stored. */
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
                // What a snapshot contains is of no more use. If something fails, the next snapshot tries again.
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

    /** Tells an entity that the list cannot be changed now. */
    public static void reportUnavailable(Activation entity) {
        reportResult(
                entity,
                Result.FAILED,
                new IllegalStateException("the list of remembered entities could not be written"));
    }

    private static void reportResult(Activation entity, Result result, @Nullable Throwable cause) {
        entity.tell(new Report(EntityStorage.NONE, result, cause));
    }

    /** Answers those that wait for what is stored up to a number. */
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

    /** The snapshot may be ahead of what is written: replaying that once more changes nothing. */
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
