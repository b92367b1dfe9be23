package dev.muster.entities.pekko;

import dev.muster.membership.store.RejectedWriteException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.ReceiveTimeout;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.JournalProtocol;
import org.apache.pekko.persistence.PersistentEnvelope;
import org.apache.pekko.persistence.PersistentRepr;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Speaks the journal plugin's protocol for one journal of a {@link PluginStore}, one command at a time. A plugin
 * replies only to actors, and Muster's plugins hold an entity's fence for as long as the actor that recovered it is
 * alive.
 */
final class JournalClientActor extends AbstractActor {
    /** A request whose result is the highest sequence number that it has read or written. */
    sealed interface Command extends NoSerializationVerificationNeeded {
        CompletableFuture<Long> result();
    }

    record Replay(
            JournalProtocol.ReplayMessages request, Consumer<PersistentRepr> consumer, CompletableFuture<Long> result)
            implements Command {}

    record Append(List<PersistentRepr> entries, boolean isAtomic, CompletableFuture<Long> result) implements Command {}

    private final ActorRef journal;
    private final Duration replayTimeout;
    private @Nullable Command current;

    private JournalClientActor(ActorRef journal, Duration replayTimeout) {
        this.journal = journal;
        this.replayTimeout = replayTimeout;
    }

    static Props props(ActorRef journal, Duration replayTimeout) {
        return Props.create(JournalClientActor.class, () -> new JournalClientActor(journal, replayTimeout));
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder().matchAny(this::onMessage).build();
    }

    @Override
    public void postStop() {
        fail(new IllegalStateException("the journal actor stopped before the operation completed"));
    }

    private void onMessage(Object message) {
        if (message instanceof Replay replay) {
            current = replay;
            getContext().setReceiveTimeout(replayTimeout);
            journal.tell(replay.request(), getSelf());
        } else if (message instanceof Append append) {
            current = append;
            List<PersistentEnvelope> writes = append.isAtomic()
                    ? List.of(toAtomicWrite(append.entries()))
                    : append.entries().stream()
                            .map(entry -> toAtomicWrite(List.of(entry)))
                            .toList();
            journal.tell(
                    new JournalProtocol.WriteMessages(
                            CollectionConverters.asScala(writes).toList(), getSelf(), 1),
                    getSelf());
        } else if (current instanceof Replay replay) {
            onReplayResponse(replay, message);
        } else if (current instanceof Append append) {
            onWriteResponse(append, message);
        }
    }

    private static PersistentEnvelope toAtomicWrite(List<PersistentRepr> entries) {
        return new AtomicWrite(CollectionConverters.asScala(entries).toList());
    }

    private void onReplayResponse(Replay replay, Object response) {
        if (response instanceof JournalProtocol.ReplayedMessage replayed) {
            try {
                replay.consumer().accept(replayed.persistent());
            } catch (CancellationException canceled) {
                fail(canceled);
            }
        } else if (response instanceof JournalProtocol.RecoverySuccess success) {
            succeed(success.highestSequenceNr());
        } else if (response instanceof JournalProtocol.ReplayMessagesFailure failure) {
            fail(failure.cause());
        } else if (response instanceof ReceiveTimeout) {
            fail(new TimeoutException("the journal has not replayed an event for " + replayTimeout.toSeconds() + " s"));
        }
    }

    /** The journal responds once for each entry, in order. */
    private void onWriteResponse(Append append, Object response) {
        long last = append.entries().get(append.entries().size() - 1).sequenceNr();
        if (response instanceof JournalProtocol.WriteMessageSuccess success
                && success.persistent().sequenceNr() == last) {
            succeed(last);
        } else if (response instanceof JournalProtocol.WriteMessageRejected rejected) {
            fail(new RejectedWriteException(rejected.message().sequenceNr(), rejected.cause()));
        } else if (response instanceof JournalProtocol.WriteMessageFailure failure) {
            fail(failure.cause());
        }
    }

    private void succeed(long sequenceNr) {
        Command done = finish();
        if (done != null) {
            done.result().complete(sequenceNr);
        }
    }

    private void fail(Throwable cause) {
        Command done = finish();
        if (done != null) {
            done.result().completeExceptionally(cause);
        }
    }

    private @Nullable Command finish() {
        Command done = current;
        current = null;
        if (done instanceof Replay) {
            getContext().cancelReceiveTimeout();
        }
        return done;
    }
}
