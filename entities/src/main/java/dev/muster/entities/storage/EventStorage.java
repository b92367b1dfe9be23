package dev.muster.entities.storage;

import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.delivery.DeliveryEntry;
import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.delivery.StoredReply;
import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.request.ContextText;
import dev.muster.entities.journal.JournalSession;
import dev.muster.entities.journal.SystemStore;
import dev.muster.entities.lifecycle.StoreResult;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.Envelope;
import dev.muster.membership.store.RejectedWriteException;
import dev.muster.sharding.RequestContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stores an event-sourced entity's events. {@link EventRecovery} loads them, and {@link SnapshotWriter} saves the
 * snapshots and deletes what they replace. {@link JournalErasure} takes the writes of an entity with a tombstone.
 *
 * <p>These classes are not thread safe. They run as part of the entity's activation: each result of the journal
 * returns through its mailbox, as a {@link Continuation} or a {@link Report}. So an entity needs no actor, and the
 * user's {@code apply} and upcasts run on the entity threads.
 */
final class EventStorage implements EntityStorage {
    private final Client entity;
    private final TypeStorage type;
    private final SystemStore store;
    private final MemoryBudget budget;
    private final SnapshotWriter snapshots = new SnapshotWriter(this);

    /** Null until recovery starts. Each attempt to recover has its own. */
    private @Nullable JournalSession session;

    /** Null once recovery has ended. */
    private @Nullable EventRecovery recovery;

    /** The number of the last entry, including those of a write that is in progress. */
    private long lastSequenceNr;

    /** The last entry of a write that has been rewound, which its next attempt must not count again. */
    private long countedToNr;

    /** The {@link JournalSession#writer} of the last append if that was a whole write, and otherwise 0. */
    private long wholeWriteWriter;

    private @Nullable UnreadableData unreadableData;
    private boolean isErasing;

    /** Null unless the entity has had a tombstone or an unfinished erasure since its recovery began. */
    private @Nullable JournalErasure erasure;

    private @Nullable Instance instance;

    EventStorage(Client entity, TypeStorage type, SystemStore store, MemoryBudget budget) {
        this.entity = entity;
        this.type = type;
        this.store = store;
        this.budget = budget;
    }

    @Override
    public SystemStore store() {
        return store;
    }

    @Override
    public String displayName() {
        return "the journal";
    }

    @Override
    public long lastSequenceNr() {
        return hasErasedEvents() ? erasedAtNr() : lastSequenceNr;
    }

    @Override
    public long fencedVersion() {
        return store.hasFences() ? lastSequenceNr : UNKNOWN_VERSION;
    }

    @Override
    public void rewindTo(long version, Consumer<WriteOutcome> onChecked) {
        whenComplete(
                openNewSession().acquireFence(version + 1),
                highestNr -> {
                    countedToNr = Math.max(countedToNr, lastSequenceNr);
                    lastSequenceNr = highestNr;
                    if (highestNr > version && wholeWriteWriter != 0) {
                        whenComplete(
                                session().isWrittenBy(wholeWriteWriter, highestNr),
                                isOwn -> onChecked.accept(isOwn ? WriteOutcome.STORED : WriteOutcome.UNKNOWN),
                                cause -> onChecked.accept(WriteOutcome.UNKNOWN));
                    } else {
                        onChecked.accept(highestNr == version ? WriteOutcome.NOT_STORED : WriteOutcome.UNKNOWN);
                    }
                },
                cause -> report(StoreResult.FAILED, cause));
    }

    @Override
    public boolean isErased() {
        return erasure == null ? lastSequenceNr > 0 && lastSequenceNr == erasedAtNr() : !erasure.isRevived();
    }

    @Override
    public boolean hasTombstone() {
        return erasure != null && erasure.hasTombstone();
    }

    @Override
    public boolean hasErasedEvents() {
        return erasure != null && erasure.isUnfinished();
    }

    @Override
    public boolean isPlain() {
        return erasure == null || erasure.isOver();
    }

    @Override
    public long erasedAtNr() {
        return hasErasedEvents() ? EntityGenerations.generationEnd(lastSequenceNr) : snapshots.erasedAtNr();
    }

    @Override
    public @Nullable UnreadableData unreadableData() {
        return unreadableData;
    }

    void markUnreadable(Throwable cause) {
        unreadableData = UnreadableData.of(cause);
    }

    @Override
    public void recover(Instance instance) {
        this.instance = instance;
        EventRecovery started = new EventRecovery(this, instance);
        recovery = started;
        started.start();
    }

    @Override
    public EncodedWrite persist(List<Object> events, RequestContext context, Supplier<DeliveryRecord> deliveryChanges) {
        List<Envelope> stored = new ArrayList<>(events.size() + 1);
        int contextBytes = context.isEmpty() ? 0 : ContextText.encode(context).length();
        int bytes = 0;
        for (Object event : events) {
            EncodedValue encoded = type.rollout().encodeEvent(type.protocol(), event);
            bytes += encoded.cbor().size() + contextBytes;
            stored.add(new StoredEvent(type.protocol().name(), encoded, context));
        }
        DeliveryRecord changes = deliveryChanges.get();
        if (erasure != null && !erasure.isOver()) {
            return erasure.persist(
                    bytes,
                    stored.stream().map(StoredEvent.class::cast).toList(),
                    changes,
                    Objects.requireNonNull(instance).getOrCreateTracker()::snapshotAfterPendingWrite);
        }
        if (!changes.isEmpty()) {
            stored.add(new StoredDeliveryState(changes));
        }
        return new EncodedWrite(bytes, stored, () -> appendWholeWrite(stored));
    }

    /** The result has the form of any other write: its events, and then one entry with all other changes. */
    @Override
    public EncodedWrite combine(List<EncodedWrite> writes) {
        List<Envelope> stored = new ArrayList<>();
        List<StoredReply> replies = new ArrayList<>();
        List<DeliveryEntry> changes = new ArrayList<>();
        int bytes = 0;
        for (EncodedWrite write : writes) {
            bytes += write.bytes();
            for (Envelope entry : write.journalEntries()) {
                if (entry instanceof StoredDeliveryState delivery) {
                    replies.addAll(delivery.part().replies());
                    changes.addAll(delivery.part().entries());
                } else {
                    stored.add(entry);
                }
            }
        }
        if (!replies.isEmpty() || !changes.isEmpty()) {
            stored.add(new StoredDeliveryState(new DeliveryRecord(0, replies, changes)));
        }
        return new EncodedWrite(bytes, stored, () -> appendWholeWrite(stored));
    }

    @Override
    public void afterCommit(Instance instance) {
        DeliveryTracker tracker = instance.trackerIfPresent();
        snapshots.saveIfDue(instance, lastSequenceNr, type.snapshots().every(), tracker == null ? 0 : tracker.size());
    }

    @Override
    public void abortLongRecovery() {
        if (recovery != null) {
            recovery.abortIfLongReplay();
        }
    }

    @Override
    public void erase(DeliveryRecord tombstone, boolean keepsEvents) {
        isErasing = true;
        if (keepsEvents) {
            reportWhenComplete(getOrCreateErasure().begin(tombstone));
        } else if (tombstone.isEmpty() && isPlain()) {
            reportWhenComplete(deleteGeneration());
        } else {
            reportWhenComplete(getOrCreateErasure().eraseAtOnce(tombstone));
        }
    }

    @Override
    public EncodedWrite updateTombstone(DeliveryRecord tombstone) {
        return Objects.requireNonNull(erasure).updateTombstone(tombstone);
    }

    @Override
    public EncodedWrite finishErasure(DeliveryRecord remains) {
        return Objects.requireNonNull(erasure).finish(remains);
    }

    /**
     * Deletes the events first, because the journal does that atomically and only for the owner. From then on the
     * entity counts as erased, and any snapshot left behind belongs to an earlier generation. Unless the store
     * removes the snapshots itself, they are deleted next, and no save may be in flight that could land afterward.
     */
    CompletableFuture<?> deleteGeneration() {
        long endNr = EntityGenerations.generationEnd(lastSequenceNr);
        if (store.store().erasesSnapshots()) {
            return session().deleteTo(endNr);
        }
        return session()
                .whenSavesEnded()
                .thenComposeAsync(saved -> session().deleteTo(endNr), this::runLater)
                .thenComposeAsync(deleted -> snapshots.deleteAllUpTo(endNr), this::runLater);
    }

    /** Continues after {@link #deleteGeneration}. */
    void startGeneration() {
        startGenerationAt(EntityGenerations.generationEnd(lastSequenceNr));
    }

    void startGenerationAt(long endNr) {
        lastSequenceNr = endNr;
        snapshots.startGeneration(endNr);
    }

    JournalErasure getOrCreateErasure() {
        if (erasure == null) {
            erasure = new JournalErasure(this);
        }
        return erasure;
    }

    /** Returns to the state of an entity without a tombstone. */
    void closeErasure() {
        if (erasure != null) {
            erasure.close();
            erasure = null;
        }
    }

    EncodedWrite toWrite(int bytes, List<Envelope> journalEntries, Supplier<CompletableFuture<?>> write) {
        return new EncodedWrite(bytes, journalEntries, () -> reportWhenComplete(write.get()));
    }

    @Override
    public void close() {
        endRecovery();
        if (erasure != null) {
            erasure.close();
        }
        if (session != null) {
            session.close();
        }
    }

    Client entity() {
        return entity;
    }

    TypeStorage type() {
        return type;
    }

    MemoryBudget budget() {
        return budget;
    }

    SnapshotWriter snapshots() {
        return snapshots;
    }

    JournalSession session() {
        return Objects.requireNonNull(session, "recovery has not started");
    }

    /** Replaces the session of an earlier attempt to recover, if there was one. */
    JournalSession openNewSession() {
        if (session != null) {
            session.close();
        }
        session = store.openJournal(persistenceId());
        return session;
    }

    String persistenceId() {
        return TypeStorage.persistenceIdOf(type.protocol().name(), entity.entityId());
    }

    boolean isErasing() {
        return isErasing;
    }

    boolean isRecovering() {
        return recovery != null;
    }

    void onRecovered(long highestSequenceNr) {
        lastSequenceNr = highestSequenceNr;
        report(StoreResult.SUCCEEDED, null);
    }

    /** Ends the recovery, if one is running, and sends the result to the entity. */
    void report(StoreResult result, @Nullable Throwable cause) {
        endRecovery();
        entity.tell(new Report(this, result, cause));
    }

    /** Runs a step as part of the activation, unless this storage is closed by then. Thread safe. */
    void runLater(Runnable step) {
        entity.tell(new Continuation(this, step));
    }

    /** Handles the outcome of an operation as part of the activation, unless this storage is closed by then. */
    @SuppressWarnings("FutureReturnValueIgnored") // The continuation carries the outcome.
    <T extends @Nullable Object> void whenComplete(
            CompletableFuture<T> operation, Consumer<T> onSuccess, Consumer<Throwable> onFailure) {
        operation.whenComplete((result, failure) ->
                runLater(failure == null ? () -> onSuccess.accept(result) : () -> onFailure.accept(unwrap(failure))));
    }

    private void appendWholeWrite(List<Envelope> entries) {
        reportWhenComplete(append(entries));
        wholeWriteWriter = session().writer();
    }

    CompletableFuture<?> append(List<Envelope> entries) {
        wholeWriteWriter = 0;
        long firstNr = lastSequenceNr + 1;
        for (Envelope entry : entries) {
            lastSequenceNr++;
            if (lastSequenceNr > countedToNr) {
                snapshots.count(lastSequenceNr, entry);
            }
        }
        return type.rollout()
                .narrowerReaders()
                .startWrite(
                        () -> entries.stream()
                                .flatMap(entry -> ErasureEntries.eventsIn(entry).stream())
                                .map(StoredEvent::event),
                        () -> session().append(firstNr, entries));
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The report carries the outcome.
    private void reportWhenComplete(CompletableFuture<?> operation) {
        operation.whenComplete((result, failure) -> entity.tell(
                failure == null ? new Report(this, StoreResult.SUCCEEDED, null) : toReport(unwrap(failure))));
    }

    private Report toReport(Throwable failure) {
        return failure instanceof RejectedWriteException
                ? new Report(this, StoreResult.REJECTED, failure.getCause())
                : new Report(this, StoreResult.FAILED, failure);
    }

    private void endRecovery() {
        EventRecovery ended = recovery;
        if (ended != null) {
            recovery = null;
            ended.end();
        }
    }

    static Throwable unwrap(Throwable failure) {
        Throwable cause = failure.getCause();
        return failure instanceof CompletionException && cause != null ? cause : failure;
    }
}
