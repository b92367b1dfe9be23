package dev.muster.runtime.durable;

import dev.muster.crdt.durable.DurableLog;
import dev.muster.membership.NodeLease;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.DeleteMessagesFailure;
import org.apache.pekko.persistence.DeleteMessagesSuccess;
import org.jspecify.annotations.Nullable;
import scala.Option;

/**
 * Stores the log of durable keys as the events of a single persistence id. The log thereby gets the journal's fencing,
 * backup and rescue, on every store. The id belongs to no entity type, so event readers never see these events. Thread
 * safe.
 */
public final class JournalDurableLog implements DurableLog {
    private final ExtendedActorSystem system;
    private final String persistenceId;
    private final NodeLease lease;
    private long openCount;
    private @Nullable ActorRef actor;
    private CompletableFuture<?> pendingCall = CompletableFuture.completedFuture(null);
    /** Completes with the cause when the current actor has stopped. */
    private CompletableFuture<Throwable> stopCause =
            CompletableFuture.completedFuture(new IllegalStateException("the log is not open"));

    private record ReadAll(CompletableFuture<List<byte[]>> done) implements DeadLetterSuppression {}

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Append(byte[] record, CompletableFuture<Void> done) {}

    private record KeepLast(int records, CompletableFuture<Void> done) {}

    /**
     * Creates the log of a cluster in the actor system's journal. The log opens only while the node has a lease, so a
     * node of a second cluster cannot take it over.
     */
    public JournalDurableLog(ClassicActorSystemProvider system, NodeLease lease, String clusterName) {
        this.lease = lease;
        this.system = (ExtendedActorSystem) system.classicSystem();
        this.persistenceId = persistenceId(clusterName);
    }

    /** Returns the persistence id under which a cluster's log is stored. */
    public static String persistenceId(String clusterName) {
        return "muster:durable-keys:" + clusterName;
    }

    /** Starts a new actor on every call, because the journal fence is acquired only when an actor recovers. */
    @Override
    public synchronized CompletionStage<List<byte[]>> open() {
        if (actor != null && !stopCause.isDone()) {
            system.stop(actor);
        }
        return stopCause.thenCompose(cause -> lease.granted()).thenCompose(granted -> recover());
    }

    private synchronized CompletionStage<List<byte[]>> recover() {
        if (!lease.isValid()) {
            return CompletableFuture.failedFuture(
                    new IllegalStateException("this node has no lease, because too few members can reach it"));
        }
        CompletableFuture<List<byte[]>> recovered = new CompletableFuture<>();
        actor = system.systemActorOf(Props.create(LogActor.class, LogActor::new), "muster-durable-keys-" + ++openCount);
        actor.tell(new ReadAll(recovered), ActorRef.noSender());
        pendingCall = recovered;
        stopCause = new CompletableFuture<>();
        return recovered;
    }

    @Override
    public CompletionStage<Void> append(byte[] record) {
        return sendCommand(done -> new Append(record, done));
    }

    @Override
    public CompletionStage<Void> keepLast(int records) {
        return sendCommand(done -> new KeepLast(records, done));
    }

    private synchronized CompletionStage<Void> sendCommand(Function<CompletableFuture<Void>, Object> commandFactory) {
        if (actor == null || stopCause.isDone()) {
            return stopCause.thenCompose(CompletableFuture::failedFuture);
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        pendingCall = done;
        actor.tell(commandFactory.apply(done), ActorRef.noSender());
        return done;
    }

    private synchronized void onActorStopped(Throwable cause) {
        pendingCall.completeExceptionally(cause);
        stopCause.complete(cause);
    }

    /**
     * The persistent actor behind the log. It stops on the first failure, and the pending call then fails with that
     * cause.
     */
    private final class LogActor extends AbstractPersistentActor {
        private final List<byte[]> records = new ArrayList<>();
        private CompletableFuture<Void> pendingDeletion = new CompletableFuture<>();
        private Throwable failure = new IllegalStateException("the node is stopping");

        @Override
        public String persistenceId() {
            return persistenceId;
        }

        @Override
        public Receive createReceiveRecover() {
            return receiveBuilder().match(byte[].class, records::add).build();
        }

        @Override
        public Receive createReceive() {
            return receiveBuilder()
                    .match(ReadAll.class, this::onReadAll)
                    .match(Append.class, append -> persist(append.record, stored -> append.done.complete(null)))
                    .match(KeepLast.class, this::onKeepLast)
                    .match(DeleteMessagesSuccess.class, success -> pendingDeletion.complete(null))
                    .match(DeleteMessagesFailure.class, deleteFailure -> stopWithFailure(deleteFailure.cause()))
                    .build();
        }

        private void onReadAll(ReadAll readAll) {
            readAll.done.complete(List.copyOf(records));
            records.clear();
        }

        private void onKeepLast(KeepLast keep) {
            pendingDeletion = keep.done;
            if (lastSequenceNr() > keep.records) {
                deleteMessages(lastSequenceNr() - keep.records);
            } else {
                pendingDeletion.complete(null);
            }
        }

        @Override
        public void onRecoveryFailure(Throwable cause, Option<Object> event) {
            stopWithFailure(cause);
        }

        @Override
        public void onPersistFailure(Throwable cause, Object event, long sequenceNr) {
            stopWithFailure(cause);
        }

        @Override
        public void onPersistRejected(Throwable cause, Object event, long sequenceNr) {
            stopWithFailure(cause);
        }

        private void stopWithFailure(Throwable cause) {
            failure = cause;
            getContext().stop(getSelf());
        }

        @Override
        public void postStop() throws Exception {
            onActorStopped(failure);
            super.postStop();
        }
    }
}
