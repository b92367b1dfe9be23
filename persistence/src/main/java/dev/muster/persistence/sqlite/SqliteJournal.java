package dev.muster.persistence.sqlite;

import dev.muster.persistence.JournalMetrics;
import dev.muster.persistence.plugin.LostWriteRegistry;
import dev.muster.persistence.plugin.PluginFutures;
import dev.muster.persistence.plugin.SerializedEvent;
import dev.muster.persistence.plugin.SerializedWrites;
import dev.muster.persistence.plugin.WriterRegistry;
import dev.muster.persistence.sqlite.EventTable.EventFence;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.japi.AsyncWriteJournal;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.jspecify.annotations.Nullable;
import scala.concurrent.Future;

/**
 * The Pekko journal plugin for SQLite. Select it with {@code pekko.persistence.journal.plugin =
 * "muster.persistence.sqlite.journal"}.
 *
 * <p>Recovery acquires the fence of the persistence id, and each write checks that fence in the transaction that stores
 * it. The events that an actor submits together are stored atomically, except that a write whose events cannot be
 * serialized is rejected individually. Tags are dropped, because queries by tag are not supported.
 *
 * <p>Deleting events up to a sequence number above the highest stored one makes the id continue from that number.
 */
public final class SqliteJournal extends AsyncWriteJournal {
    private final Serialization serialization =
            SerializationExtension.get(context().system());
    private final JournalMetrics metrics = JournalMetrics.of(context().system());
    private final SqliteStore store = SqliteStore.open(context().system());
    private final LostWriteRegistry lostWrites = LostWriteRegistry.of(context().system());
    /**
     * For each persistence id, the fence epoch that this journal acquired and the highest sequence number that it has
     * seen committed.
     */
    private final WriterRegistry<AtomicReference<EventFence>> fences =
            new WriterRegistry<>(context(), metrics, id -> new AtomicReference<>(EventFence.NONE));

    /** Opens the file set in {@code muster.persistence.sqlite.file}. Pekko calls this constructor by reflection. */
    public SqliteJournal() {}

    @Override
    public void postStop() throws Exception {
        store.close();
        super.postStop();
    }

    @Override
    public Future<Iterable<Optional<Exception>>> doAsyncWriteMessages(Iterable<AtomicWrite> messages) {
        return new SerializedWrites(messages, serialization, metrics).storeWith(this::storeEventsOrFail);
    }

    @Override
    @SuppressWarnings("NullAway") // Void is always null, but Pekko's signature is not annotated.
    public Future<@Nullable Void> doAsyncDeleteMessagesTo(String persistenceId, long toSequenceNr) {
        EventFence held = heldFenceOf(persistenceId).get();
        CompletableFuture<Boolean> deletion = store.read(db -> EventTable.planDeletion(db, persistenceId, toSequenceNr))
                .thenCompose(plan -> deleteInBatchesOrFail(persistenceId, held, toSequenceNr, plan));
        return PluginFutures.toScalaVoid(
                SerializedWrites.recordMetrics(metrics, lostWrites.reportLossOnFailure(deletion), 0));
    }

    @Override
    @SuppressWarnings("NullAway") // Void is always null, but Pekko's signature is not annotated.
    public Future<@Nullable Void> doAsyncReplayMessages(
            String persistenceId, long fromSequenceNr, long toSequenceNr, long max, Consumer<PersistentRepr> callback) {
        EventTable.ReplayRange range = new EventTable.ReplayRange(persistenceId, fromSequenceNr, toSequenceNr, max);
        CompletableFuture<Boolean> replay = store.read(db -> {
            EventTable.replay(db, serialization, range, callback);
            return true;
        });
        return PluginFutures.toScalaVoid(replay);
    }

    @Override
    public Future<Long> doAsyncReadHighestSequenceNr(String persistenceId, long fromSequenceNr) {
        AtomicReference<EventFence> held = fences.register(sender(), persistenceId);
        return PluginFutures.toScala(lostWrites
                .recoverIfIntact(persistenceId, () -> store.write(db -> EventTable.acquireFence(db, persistenceId)))
                .thenApply(acquired -> {
                    held.updateAndGet(before -> acquired.epoch() > before.epoch() ? acquired : before);
                    return acquired.highestSequenceNr();
                }));
    }

    private CompletableFuture<Boolean> storeEventsOrFail(String persistenceId, List<SerializedEvent> events) {
        AtomicReference<EventFence> fence = heldFenceOf(persistenceId);
        EventFence held = Objects.requireNonNull(fence.get());
        EventFence after =
                new EventFence(held.epoch(), events.get(events.size() - 1).sequenceNr());
        CompletableFuture<Boolean> write = store.write(db -> {
                    EventTable.insert(db, persistenceId, held, events);
                    return true;
                })
                .thenApply(committed -> {
                    fence.accumulateAndGet(after, EventFence::max);
                    return committed;
                });
        return SerializedWrites.recordMetrics(metrics, lostWrites.reportLossOnFailure(write), events.size());
    }

    /**
     * Deletes an event and all earlier ones. Each batch has its own transaction, so that other writers can run in
     * between. Completes with true or fails.
     */
    private CompletableFuture<Boolean> deleteInBatchesOrFail(
            String persistenceId, EventFence held, long toSequenceNr, EventTable.DeletionPlan plan) {
        return store.write(db -> {
                    if (toSequenceNr < Long.MAX_VALUE) {
                        EventTable.advanceSequenceNr(db, persistenceId, held, toSequenceNr);
                    }
                    return EventTable.deleteBatchAndCheckIfDone(db, persistenceId, held.epoch(), plan);
                })
                .thenCompose(isDone -> isDone
                        ? CompletableFuture.completedFuture(true)
                        : deleteInBatchesOrFail(persistenceId, held, toSequenceNr, plan));
    }

    private AtomicReference<EventFence> heldFenceOf(String persistenceId) {
        AtomicReference<EventFence> held = fences.get(persistenceId);
        return held == null ? new AtomicReference<>(EventFence.NONE) : held;
    }
}
