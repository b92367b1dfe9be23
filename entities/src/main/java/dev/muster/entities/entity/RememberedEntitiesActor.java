package dev.muster.entities.entity;

import dev.muster.entities.journal.Continuation;
import dev.muster.entities.journal.JournalSession;
import dev.muster.entities.journal.SystemStore;
import dev.muster.entities.storage.EntityStorage;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.wire.Extensions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.Props;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Stores the IDs of one shard's active entities in the journal, so that they are reactivated when the shard starts on
 * another node. An entity handles no request until it is on the list. The parent of this actor is the shard's owner
 * actor, which replaces it when it stops after a failed read or write.
 *
 * <p>Each change is one event. One write is in progress at a time, and the changes that arrive meanwhile share the
 * next.
 */
public final class RememberedEntitiesActor extends AbstractActor {
    private static final Logger LOG = OneLineLogger.of(RememberedEntitiesActor.class);
    private static final int MAX_EVENTS_PER_WRITE = 200;
    private static final int SNAPSHOT_EVERY = 1000;

    private final String typeName;
    private final String persistenceId;
    private final JournalSession journal;
    private final Set<String> entityIds = new TreeSet<>();

    /** The listed entities whose data may have been erased. */
    private final Set<String> markedIds = new TreeSet<>();

    /**
     * The entities being erased, keyed by the sequence number of their removal event. Each waits until all events and
     * snapshots that contain its ID have been deleted.
     */
    private final SortedMap<Long, EntityStorage.Client> pendingErasures = new TreeMap<>();

    private final Queue<Change> unwritten = new ArrayDeque<>();
    /** The commands that have arrived during recovery. Null afterward. */
    private @Nullable List<Object> stashedCommands = new ArrayList<>();

    /** The number of the last event that is known to be stored. */
    private Extensions skipped = Extensions.NONE;

    private long lastSequenceNr;

    private boolean isWriting;
    private int eventsSinceSnapshot;

    private record Change(RememberedEntities event, Runnable afterWrite) {}

    /** Adds an entity that is being activated. It receives {@link Updated}. */
    public record Add(EntityStorage.Client entity) implements NoSerializationVerificationNeeded {}

    /** Removes an entity that was passivated, so that it is not reactivated automatically. */
    public record Remove(String entityId) implements NoSerializationVerificationNeeded, DeadLetterSuppression {}

    /** Records that an entity is about to erase its data. It receives {@link Updated}. */
    public record Mark(EntityStorage.Client entity) implements NoSerializationVerificationNeeded {}

    /** Removes an erased entity and deletes the history that contains its ID. It receives {@link Updated}. */
    public record Erase(EntityStorage.Client entity) implements NoSerializationVerificationNeeded {}

    /** The mailbox message for the result of {@link Add}, {@link Mark} or {@link Erase}; the failure is null on success. */
    record Updated(@Nullable Throwable failure) {}

    /** Sent to the owner actor after recovery, with the entities to reactivate and those that may be erased. */
    public record Recovered(List<String> entityIds, List<String> markedIds)
            implements NoSerializationVerificationNeeded {}

    private RememberedEntitiesActor(String typeName, int shard) {
        this.typeName = typeName;
        this.persistenceId = persistenceId(typeName, shard);
        this.journal = SystemStore.of(getContext().getSystem()).openBookkeepingJournal(persistenceId);
    }

    public static Props props(String typeName, int shard) {
        return Props.create(RememberedEntitiesActor.class, () -> new RememberedEntitiesActor(typeName, shard));
    }

    /**
     * Returns the persistence ID of a shard's list. It cannot collide with an entity's, which starts with a type name.
     * It is stored in journals, so it must not change.
     */
    public static String persistenceId(String typeName, int shard) {
        return "$roster|" + typeName + "|" + shard;
    }

    @Override
    public void preStart() {
        whenComplete(journal.loadSnapshot(), this::replay, cause -> stopAfter("read", cause));
    }

    @Override
    public void postStop() {
        journal.close();
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder().matchAny(this::onMessage).build();
    }

    private void onMessage(Object message) {
        if (message instanceof Continuation continuation) {
            continuation.step().run();
        } else if (stashedCommands != null) {
            stashedCommands.add(message);
        } else {
            onCommand(message);
        }
        writeIfIdle();
    }

    private void replay(Optional<SelectedSnapshot> snapshot) {
        snapshot.ifPresent(found -> {
            lastSequenceNr = found.metadata().sequenceNr();
            recover((RememberedEntities) found.snapshot());
        });
        Queue<Object> events = new ConcurrentLinkedQueue<>();
        whenComplete(
                journal.replay(lastSequenceNr + 1, entry -> events.add(entry.payload())),
                highestSequenceNr -> {
                    events.forEach(event -> recover((RememberedEntities) event));
                    lastSequenceNr = Math.max(lastSequenceNr, highestSequenceNr);
                    getContext()
                            .getParent()
                            .tell(
                                    new Recovered(
                                            entityIds.stream()
                                                    .filter(id -> !markedIds.contains(id))
                                                    .toList(),
                                            List.copyOf(markedIds)),
                                    getSelf());
                    List<Object> commands = Objects.requireNonNull(stashedCommands);
                    stashedCommands = null;
                    commands.forEach(this::onCommand);
                },
                cause -> stopAfter("read", cause));
    }

    private void onCommand(Object command) {
        if (command instanceof Add add) {
            onAdd(add);
        } else if (command instanceof Mark mark) {
            onMark(mark);
        } else if (command instanceof Remove remove) {
            persistRemoval(remove.entityId(), this::snapshotIfDue);
        } else if (command instanceof Erase erase) {
            onErase(erase);
        } else {
            unhandled(command);
        }
    }

    /** A failure leaves {@link #isWriting} set, so that nothing more is written. */
    private void writeIfIdle() {
        if (isWriting || unwritten.isEmpty()) {
            return;
        }
        isWriting = true;
        List<Change> changes = new ArrayList<>();
        while (!unwritten.isEmpty() && changes.size() < MAX_EVENTS_PER_WRITE) {
            changes.add(unwritten.remove());
        }
        whenComplete(
                journal.appendEach(
                        lastSequenceNr + 1, changes.stream().map(Change::event).toList()),
                written -> {
                    isWriting = false;
                    for (Change change : changes) {
                        lastSequenceNr++;
                        change.afterWrite().run();
                    }
                },
                cause -> stopAfter("store", cause));
    }

    private void stopAfter(String operation, Throwable cause) {
        LOG.warn("Failed to {} the remembered entities in [{}]: [{}]", operation, persistenceId, cause.toString());
        getContext().stop(getSelf());
    }

    private <T> void whenComplete(
            CompletableFuture<T> operation, Consumer<T> onSuccess, Consumer<Throwable> onFailure) {
        Continuation.sendWhenComplete(getSelf(), operation, onSuccess, onFailure);
    }

    /** Reports a failure to an entity because the list cannot be changed now. */
    public static void reportUnavailable(EntityStorage.Client entity) {
        entity.tell(new Updated(new IllegalStateException("the list of remembered entities could not be written")));
    }

    /** Reports a result to the entities whose removal event has at most the given sequence number. */
    private void completeErasuresUpTo(long sequenceNr, @Nullable Throwable cause) {
        SortedMap<Long, EntityStorage.Client> completed = pendingErasures.headMap(sequenceNr + 1);
        completed.values().forEach(entity -> entity.tell(new Updated(cause)));
        completed.clear();
    }

    private void onAdd(Add add) {
        String entityId = add.entity().entityId();
        boolean wasMarked = markedIds.remove(entityId);
        if (entityIds.add(entityId) || wasMarked) {
            unwritten.add(new Change(new RememberedEntities(typeName, List.of(entityId), List.of()), () -> {
                snapshotIfDue();
                add.entity().tell(new Updated(null));
            }));
        } else {
            add.entity().tell(new Updated(null));
        }
    }

    private void onMark(Mark mark) {
        Set<String> id = Set.of(mark.entity().entityId());
        entityIds.addAll(id);
        markedIds.addAll(id);
        unwritten.add(new Change(RememberedEntities.adding(typeName, id, id, Extensions.NONE), () -> {
            snapshotIfDue();
            mark.entity().tell(new Updated(null));
        }));
    }

    private void persistRemoval(String entityId, Runnable afterPersist) {
        markedIds.remove(entityId);
        entityIds.remove(entityId);
        unwritten.add(new Change(new RememberedEntities(typeName, List.of(), List.of(entityId)), afterPersist));
    }

    private void onErase(Erase erase) {
        persistRemoval(erase.entity().entityId(), () -> {
            pendingErasures.put(lastSequenceNr, erase.entity());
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

    /** Saves a snapshot and deletes what it replaces. After a failure, the next snapshot does both. */
    private void takeSnapshot() {
        eventsSinceSnapshot = 0;
        long sequenceNr = lastSequenceNr;
        Consumer<Throwable> onFailure = cause -> completeErasuresUpTo(sequenceNr, cause);
        whenComplete(
                journal.saveSnapshot(
                        new SnapshotMetadata(persistenceId, sequenceNr, 0),
                        RememberedEntities.adding(typeName, entityIds, markedIds, skipped)),
                saved -> whenComplete(
                        journal.deleteTo(sequenceNr),
                        deleted -> whenComplete(
                                journal.deleteSnapshots(persistenceId, sequenceNr - 1),
                                done -> completeErasuresUpTo(sequenceNr, null),
                                onFailure),
                        onFailure),
                onFailure);
    }

    private void recover(RememberedEntities stored) {
        stored.applyTo(entityIds, markedIds);
        skipped = skipped.withAll(stored.skipped());
        eventsSinceSnapshot++;
    }
}
