package dev.muster.sharding.entity;

import dev.muster.sharding.storage.Storage;
import dev.muster.sharding.storage.Storage.Report;
import dev.muster.sharding.storage.Storage.Result;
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
    private final Set<String> present = new TreeSet<>();
    /** Those to be erased, by the number of the event that took them off the list: they wait until no event or snapshot up to it is left. */
    private final SortedMap<Long, Activation> forgotten = new TreeMap<>();

    private int sinceSnapshot;

    /** An entity comes into memory; it gets a report from {@code Storage.NONE} when it is on the list, or could not be added. */
    public record Enter(Activation entity) implements NoSerializationVerificationNeeded {}

    /** An entity has left memory, and is not to come back by itself. */
    public record Leave(String entityId) implements NoSerializationVerificationNeeded, DeadLetterSuppression {}

    /** An entity is erased; it gets a report from {@code Storage.NONE} when its id is not stored here any more, or could not be deleted. */
    public record Forget(Activation entity) implements NoSerializationVerificationNeeded {}

    /** To the owner actor: these were in memory. */
    public record Known(List<String> entityIds) implements NoSerializationVerificationNeeded {}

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
                        completed -> getContext().getParent().tell(new Known(List.copyOf(present)), getSelf()))
                .build();
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(Enter.class, this::enter)
                .match(Leave.class, leave -> leave(leave.entityId(), this::written))
                .match(Forget.class, this::forget)
                // What a snapshot contains is of no more use. If something fails, the next snapshot tries again.
                .match(
                        SaveSnapshotSuccess.class,
                        saved -> deleteMessages(saved.metadata().sequenceNr()))
                .match(
                        SaveSnapshotFailure.class,
                        failed -> answer(failed.metadata().sequenceNr(), Result.FAILED, failed.cause()))
                .match(DeleteMessagesSuccess.class, deleted -> deleteSnapshots(before(deleted.toSequenceNr())))
                .match(
                        DeleteMessagesFailure.class,
                        failed -> answer(failed.toSequenceNr(), Result.FAILED, failed.cause()))
                .match(
                        DeleteSnapshotsSuccess.class,
                        deleted -> answer(deleted.criteria().maxSequenceNr() + 1, Result.DONE, null))
                .match(
                        DeleteSnapshotsFailure.class,
                        failed -> answer(failed.criteria().maxSequenceNr() + 1, Result.FAILED, failed.cause()))
                .build();
    }

    /** Tells an entity that the list cannot be changed now. */
    public static void refuse(Activation entity) {
        answer(
                entity,
                Result.FAILED,
                new IllegalStateException("the list of remembered entities could not be written"));
    }

    private static void answer(Activation entity, Result result, @Nullable Throwable cause) {
        entity.tell(new Report(Storage.NONE, result, cause));
    }

    /** Answers those that wait for what is stored up to a number. */
    private void answer(long sequenceNr, Result result, @Nullable Throwable cause) {
        SortedMap<Long, Activation> answered = forgotten.headMap(sequenceNr + 1);
        answered.values().forEach(entity -> answer(entity, result, cause));
        answered.clear();
    }

    private static SnapshotSelectionCriteria before(long sequenceNr) {
        return SnapshotSelectionCriteria.create(sequenceNr - 1, Long.MAX_VALUE);
    }

    private void enter(Enter enter) {
        String entityId = enter.entity().entityId();
        if (present.add(entityId)) {
            persistAsync(new RememberedEntities(typeName, List.of(entityId), List.of()), stored -> {
                written();
                answer(enter.entity(), Result.DONE, null);
            });
        } else {
            answer(enter.entity(), Result.DONE, null);
        }
    }

    private void leave(String entityId, Runnable thereafter) {
        present.remove(entityId);
        persistAsync(new RememberedEntities(typeName, List.of(), List.of(entityId)), stored -> thereafter.run());
    }

    private void forget(Forget forget) {
        leave(forget.entity().entityId(), () -> {
            forgotten.put(lastSequenceNr(), forget.entity());
            save();
        });
    }

    /** The snapshot may be ahead of what is written: replaying that once more changes nothing. */
    private void written() {
        sinceSnapshot++;
        if (sinceSnapshot >= SNAPSHOT_EVERY) {
            save();
        }
    }

    private void save() {
        sinceSnapshot = 0;
        saveSnapshot(new RememberedEntities(typeName, List.copyOf(present), List.of()));
    }

    private void recover(RememberedEntities stored) {
        present.addAll(stored.entered());
        stored.left().forEach(present::remove);
        sinceSnapshot++;
    }
}
