package dev.muster.persistence.plugin;

import dev.muster.persistence.JournalMetrics;
import dev.muster.persistence.store.EntityJournal;
import dev.muster.persistence.store.Store;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.japi.AsyncWriteJournal;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.jspecify.annotations.Nullable;
import scala.concurrent.Future;

/**
 * The Pekko journal on a {@link Store}.
 *
 * <p>Recovery acquires the fence of the persistence id, and a write succeeds only while that fence is held. The events
 * that an actor submits together are stored atomically, except that a write whose events cannot be serialized is
 * rejected individually. Tags are dropped, because queries by tag are not supported.
 *
 * <p>Deleting events up to a sequence number above the highest stored one makes the id continue from that number.
 */
public abstract class JournalPlugin extends AsyncWriteJournal {
    private final Serialization serialization =
            SerializationExtension.get(context().system());
    private final JournalMetrics metrics = JournalMetrics.of(context().system());
    private final LostWriteRegistry lostWrites = LostWriteRegistry.of(context().system());
    private final WriterRegistry<EntityJournal> writers;

    protected JournalPlugin(Function<ActorSystem, Store> storeOf) {
        this.writers =
                new WriterRegistry<>(context(), metrics, storeOf.apply(context().system())::journalOf);
    }

    @Override
    public final Future<Iterable<Optional<Exception>>> doAsyncWriteMessages(Iterable<AtomicWrite> messages) {
        return new SerializedWrites(messages, serialization, metrics)
                .storeWith((persistenceId, events) ->
                        recordOutcome(getOrRegisterWriter(persistenceId).append(events), events.size()));
    }

    @Override
    @SuppressWarnings("NullAway") // Void is always null, but Pekko's signature is not annotated.
    public final Future<@Nullable Void> doAsyncDeleteMessagesTo(String persistenceId, long toSequenceNr) {
        return PluginFutures.toScalaVoid(
                recordOutcome(getOrRegisterWriter(persistenceId).deleteTo(toSequenceNr), 0));
    }

    @Override
    @SuppressWarnings("NullAway") // Void is always null, but Pekko's signature is not annotated.
    public final Future<@Nullable Void> doAsyncReplayMessages(
            String persistenceId, long fromSequenceNr, long toSequenceNr, long max, Consumer<PersistentRepr> callback) {
        EntityJournal writer = writers.get(persistenceId);
        return PluginFutures.toScalaVoid(
                writer == null
                        ? CompletableFuture.failedFuture(new IllegalStateException(
                                "The actor that was recovering [" + persistenceId + "] has stopped."))
                        : writer.replay(fromSequenceNr, toSequenceNr, max, callback));
    }

    @Override
    public final Future<Long> doAsyncReadHighestSequenceNr(String persistenceId, long fromSequenceNr) {
        EntityJournal writer = writers.register(sender(), persistenceId);
        return PluginFutures.toScala(
                lostWrites.recoverIfIntact(persistenceId, () -> writer.acquireFence(fromSequenceNr)));
    }

    /** Must run on the journal's actor, because it calls {@code sender()}. */
    private EntityJournal getOrRegisterWriter(String persistenceId) {
        EntityJournal known = writers.get(persistenceId);
        return known == null ? writers.register(sender(), persistenceId) : known;
    }

    private CompletableFuture<?> recordOutcome(CompletableFuture<?> write, int eventCount) {
        return SerializedWrites.recordMetrics(metrics, lostWrites.reportLossOnFailure(write), eventCount);
    }
}
