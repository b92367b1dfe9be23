package dev.muster.persistence.plugin;

import dev.muster.membership.store.Journal;
import dev.muster.membership.store.JournalEntry;
import dev.muster.membership.store.RejectedWriteException;
import dev.muster.membership.store.Store;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.journal.japi.AsyncWriteJournal;
import org.jspecify.annotations.Nullable;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;

/**
 * The Pekko journal on a {@link Store}.
 *
 * <p>Recovery acquires the fence of the persistence id, and a write succeeds only while that fence is held. The events
 * that an actor submits together are stored atomically, except that a write whose events cannot be serialized is
 * rejected individually. A write with tags {@linkplain TagPolicy fails}.
 *
 * <p>Deleting events up to a sequence number above the highest stored one makes the id continue from that number.
 */
public abstract class JournalPlugin extends AsyncWriteJournal {
    private final Executor dispatcher = context().dispatcher();
    private final TagPolicy tagPolicy =
            new TagPolicy(context().system().settings().config());
    private final WriterRegistry writers;

    protected JournalPlugin(Function<ActorSystem, Store> storeOf) {
        this.writers = new WriterRegistry(context(), storeOf.apply(context().system()));
    }

    @Override
    public final Future<Iterable<Optional<Exception>>> doAsyncWriteMessages(Iterable<AtomicWrite> messages) {
        List<AtomicWrite> writes = new ArrayList<>();
        messages.forEach(writes::add);
        // A failure and not a rejection, after which a classic actor would continue without the event.
        Optional<Exception> refusal = findRefusedTags(writes);
        if (refusal.isPresent()) {
            return PluginFutures.toScala(CompletableFuture.failedFuture(refusal.get()));
        }
        List<Optional<Exception>> results = new ArrayList<>(Collections.nCopies(writes.size(), Optional.empty()));
        CompletableFuture<?> stored = writes.isEmpty()
                ? CompletableFuture.completedFuture(true)
                : appendUnlessRejected(getOrRegisterWriter(writes.get(0).persistenceId()), writes, results);
        return PluginFutures.toScala(stored.thenApply(done -> results));
    }

    @Override
    @SuppressWarnings("NullAway") // Void is always null, but Pekko's signature is not annotated.
    public final Future<@Nullable Void> doAsyncDeleteMessagesTo(String persistenceId, long toSequenceNr) {
        return PluginFutures.toScalaVoid(getOrRegisterWriter(persistenceId).deleteTo(toSequenceNr));
    }

    @Override
    @SuppressWarnings("NullAway") // Void is always null, but Pekko's signature is not annotated.
    public final Future<@Nullable Void> doAsyncReplayMessages(
            String persistenceId, long fromSequenceNr, long toSequenceNr, long max, Consumer<PersistentRepr> callback) {
        Journal writer = writers.get(persistenceId);
        return PluginFutures.toScalaVoid(
                writer == null
                        ? CompletableFuture.failedFuture(new IllegalStateException(
                                "The actor that was recovering [" + persistenceId + "] has stopped."))
                        : writer.replay(
                                fromSequenceNr,
                                toSequenceNr,
                                max,
                                entry -> callback.accept(PekkoValues.toEvent(persistenceId, entry))));
    }

    @Override
    public final Future<Long> doAsyncReadHighestSequenceNr(String persistenceId, long fromSequenceNr) {
        return PluginFutures.toScala(writers.register(sender(), persistenceId).acquireFence(fromSequenceNr));
    }

    /** Must run on the journal's actor, because it calls {@code sender()}. */
    private Journal getOrRegisterWriter(String persistenceId) {
        Journal known = writers.get(persistenceId);
        return known == null ? writers.register(sender(), persistenceId) : known;
    }

    /**
     * Appends the writes that have no result yet. If the journal refuses one, which stores nothing, this records the
     * cause as its result and appends the others.
     */
    private CompletableFuture<Boolean> appendUnlessRejected(
            Journal journal, List<AtomicWrite> writes, List<Optional<Exception>> results) {
        List<JournalEntry> entries = new ArrayList<>();
        for (int index = 0; index < writes.size(); index++) {
            if (results.get(index).isEmpty()) {
                CollectionConverters.asJava(writes.get(index).payload()).forEach(event -> entries.add(toEntry(event)));
            }
        }
        if (entries.isEmpty()) {
            return CompletableFuture.completedFuture(true);
        }
        return journal.append(entries).thenApply(stored -> true).exceptionallyCompose(failure -> {
            if (PluginFutures.unwrap(failure) instanceof RejectedWriteException rejected
                    && rejected.getCause() instanceof Exception cause) {
                for (int index = 0; index < writes.size(); index++) {
                    if (results.get(index).isEmpty()
                            && writes.get(index).highestSequenceNr() >= rejected.sequenceNr()) {
                        results.set(index, Optional.of(cause));
                        // On another thread, because many rejections in a row would overflow the stack.
                        return CompletableFuture.completedFuture(true)
                                .thenComposeAsync(next -> appendUnlessRejected(journal, writes, results), dispatcher);
                    }
                }
            }
            return CompletableFuture.failedFuture(failure);
        });
    }

    /** Classic persistent actors leave the timestamp to the journal. */
    private static JournalEntry toEntry(PersistentRepr event) {
        PersistentRepr untagged = dropTags(event);
        return PekkoValues.toEntry(
                event.timestamp() == 0 ? untagged.withTimestamp(System.currentTimeMillis()) : untagged);
    }

    private Optional<Exception> findRefusedTags(List<AtomicWrite> writes) {
        for (AtomicWrite write : writes) {
            for (PersistentRepr event : CollectionConverters.asJava(write.payload())) {
                if (event.payload() instanceof Tagged tagged && !tagged.tags().isEmpty()) {
                    return tagPolicy.refusalOf(event.persistenceId(), tagged.payload());
                }
            }
        }
        return Optional.empty();
    }

    private static PersistentRepr dropTags(PersistentRepr event) {
        return event.payload() instanceof Tagged tagged ? event.withPayload(tagged.payload()) : event;
    }
}
