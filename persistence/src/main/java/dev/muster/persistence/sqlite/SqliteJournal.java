package dev.muster.persistence.sqlite;

import dev.muster.persistence.JournalMetrics;
import dev.muster.persistence.plugin.EncodedEvent;
import dev.muster.persistence.plugin.EncodedWrites;
import dev.muster.persistence.plugin.Stages;
import dev.muster.persistence.plugin.Writers;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.japi.AsyncWriteJournal;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.jspecify.annotations.Nullable;
import scala.concurrent.Future;

/**
 * The journal plugin. Recovery takes the fence of the persistence id; each write is checked against it in the
 * transaction that stores it. What one actor hands over at once is stored as a whole or not at all, save for events that
 * cannot be serialized, which are rejected alone. Tags are dropped: there are no queries by tag.
 *
 * <p>Whoever has events deleted up to a number that is still to come has their id count on from there.
 */
public final class SqliteJournal extends AsyncWriteJournal {
    private final Serialization serialization =
            SerializationExtension.get(context().system());
    private final JournalMetrics metrics = JournalMetrics.of(context().system());
    private final SqliteStore store = SqliteStore.open(context().system());
    /** The epoch that this journal took for each id. */
    private final Writers<AtomicLong> heldEpochs = new Writers<>(context(), metrics, id -> new AtomicLong());

    /** Opens the file that the actor system's configuration names. For Pekko, which calls it by reflection. */
    public SqliteJournal() {}

    @Override
    public void postStop() throws Exception {
        store.close();
        super.postStop();
    }

    @Override
    public Future<Iterable<Optional<Exception>>> doAsyncWriteMessages(Iterable<AtomicWrite> messages) {
        return new EncodedWrites(messages, serialization, metrics).storedBy(this::store);
    }

    @Override
    @SuppressWarnings("NullAway") // the only value of Void is null, and Pekko's own signature does not say so
    public Future<@Nullable Void> doAsyncDeleteMessagesTo(String persistenceId, long toSequenceNr) {
        long heldEpoch = heldEpoch(persistenceId);
        CompletableFuture<Boolean> deletion = store.read(
                        statements -> EventTable.planDeletion(statements, persistenceId, toSequenceNr))
                .thenCompose(plan -> delete(persistenceId, heldEpoch, toSequenceNr, plan));
        return Stages.doneForPekko(EncodedWrites.counted(metrics, deletion, 0));
    }

    @Override
    @SuppressWarnings("NullAway") // the only value of Void is null, and Pekko's own signature does not say so
    public Future<@Nullable Void> doAsyncReplayMessages(
            String persistenceId, long fromSequenceNr, long toSequenceNr, long max, Consumer<PersistentRepr> callback) {
        EventTable.Range range = new EventTable.Range(persistenceId, fromSequenceNr, toSequenceNr, max);
        CompletableFuture<Boolean> replay = store.read(statements -> {
            EventTable.replay(statements, serialization, range, callback);
            return true;
        });
        return Stages.doneForPekko(replay);
    }

    @Override
    public Future<Long> doAsyncReadHighestSequenceNr(String persistenceId, long fromSequenceNr) {
        AtomicLong heldEpoch = heldEpochs.begin(sender(), persistenceId);
        return Stages.forPekko(store.write(statements -> EventTable.takeFence(statements, persistenceId))
                .thenApply(fence -> {
                    heldEpoch.accumulateAndGet(fence.epoch(), Math::max);
                    return fence.highestSequenceNr();
                }));
    }

    private CompletableFuture<Boolean> store(String persistenceId, List<EncodedEvent> events) {
        long heldEpoch = heldEpoch(persistenceId);
        CompletableFuture<Boolean> write = store.write(statements -> {
            EventTable.insert(statements, persistenceId, heldEpoch, events);
            return true;
        });
        return EncodedWrites.counted(metrics, write, events.size());
    }

    /** Deletes an event and all before it, in portions between which others can write. */
    private CompletableFuture<Boolean> delete(
            String persistenceId, long heldEpoch, long toSequenceNr, EventTable.Deletion plan) {
        return store.write(statements -> {
                    if (toSequenceNr < Long.MAX_VALUE) {
                        EventTable.countOnFrom(statements, persistenceId, heldEpoch, toSequenceNr);
                    }
                    return EventTable.delete(statements, persistenceId, heldEpoch, plan);
                })
                .thenCompose(isDone -> isDone
                        ? CompletableFuture.completedFuture(true)
                        : delete(persistenceId, heldEpoch, toSequenceNr, plan));
    }

    private long heldEpoch(String persistenceId) {
        AtomicLong held = heldEpochs.of(persistenceId);
        return held == null ? 0 : held.get();
    }
}
