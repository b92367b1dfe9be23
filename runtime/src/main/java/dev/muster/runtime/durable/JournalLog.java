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
 * The log of durable keys as the events of one persistence id, so that it has the journal's fence, backup and rescue, in any store. The id
 * names no type of entity, so nobody else reads these events. Thread safe.
 */
public final class JournalLog implements DurableLog {
    private final ExtendedActorSystem system;
    private final String persistenceId;
    private final NodeLease lease;
    private long openings;
    private @Nullable ActorRef actor;
    private CompletableFuture<?> call = CompletableFuture.completedFuture(null);
    /** Why the latest actor has stopped, once it has. */
    private CompletableFuture<Throwable> stopped =
            CompletableFuture.completedFuture(new IllegalStateException("the log is not open"));

    private record Read(CompletableFuture<List<byte[]>> done) implements DeadLetterSuppression {}

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Append(byte[] record, CompletableFuture<Void> done) {}

    private record KeepLast(int records, CompletableFuture<Void> done) {}

    /** That of a cluster, in the journal of an actor system. Only a node with a lease opens it, so never one of a second cluster. */
    public JournalLog(ClassicActorSystemProvider system, NodeLease lease, String clusterName) {
        this.lease = lease;
        this.system = (ExtendedActorSystem) system.classicSystem();
        this.persistenceId = persistenceId(clusterName);
    }

    /** The id under which the log of a cluster is stored. */
    public static String persistenceId(String clusterName) {
        return "muster:durable-keys:" + clusterName;
    }

    /** A journal takes the fence when an actor recovers, so each opening is a new one. */
    @Override
    public synchronized CompletionStage<List<byte[]>> open() {
        if (actor != null && !stopped.isDone()) {
            system.stop(actor);
        }
        return stopped.thenCompose(cause -> lease.granted()).thenCompose(granted -> recover());
    }

    private synchronized CompletionStage<List<byte[]>> recover() {
        if (!lease.isValid()) {
            return CompletableFuture.failedFuture(new IllegalStateException("too few members hear this node"));
        }
        CompletableFuture<List<byte[]>> recovered = new CompletableFuture<>();
        actor = system.systemActorOf(Props.create(LogActor.class, LogActor::new), "muster-durable-keys-" + ++openings);
        actor.tell(new Read(recovered), ActorRef.noSender());
        call = recovered;
        stopped = new CompletableFuture<>();
        return recovered;
    }

    @Override
    public CompletionStage<Void> append(byte[] record) {
        return ask(done -> new Append(record, done));
    }

    @Override
    public CompletionStage<Void> keepLast(int records) {
        return ask(done -> new KeepLast(records, done));
    }

    private synchronized CompletionStage<Void> ask(Function<CompletableFuture<Void>, Object> command) {
        if (actor == null || stopped.isDone()) {
            return stopped.thenCompose(CompletableFuture::failedFuture);
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        call = done;
        actor.tell(command.apply(done), ActorRef.noSender());
        return done;
    }

    private synchronized void ended(Throwable cause) {
        call.completeExceptionally(cause);
        stopped.complete(cause);
    }

    /** Stops at the first failure, which the open call then tells. */
    private final class LogActor extends AbstractPersistentActor {
        private final List<byte[]> records = new ArrayList<>();
        private CompletableFuture<Void> deleted = new CompletableFuture<>();
        private Throwable failure = new IllegalStateException("the node stops");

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
                    .match(Read.class, this::read)
                    .match(Append.class, append -> persist(append.record, stored -> append.done.complete(null)))
                    .match(KeepLast.class, this::delete)
                    .match(DeleteMessagesSuccess.class, success -> deleted.complete(null))
                    .match(DeleteMessagesFailure.class, refusal -> fail(refusal.cause()))
                    .build();
        }

        private void read(Read read) {
            read.done.complete(List.copyOf(records));
            records.clear();
        }

        private void delete(KeepLast keep) {
            deleted = keep.done;
            if (lastSequenceNr() > keep.records) {
                deleteMessages(lastSequenceNr() - keep.records);
            } else {
                deleted.complete(null);
            }
        }

        @Override
        public void onRecoveryFailure(Throwable cause, Option<Object> event) {
            fail(cause);
        }

        @Override
        public void onPersistFailure(Throwable cause, Object event, long sequenceNr) {
            fail(cause);
        }

        @Override
        public void onPersistRejected(Throwable cause, Object event, long sequenceNr) {
            fail(cause);
        }

        private void fail(Throwable cause) {
            failure = cause;
            getContext().stop(getSelf());
        }

        @Override
        public void postStop() throws Exception {
            ended(failure);
            super.postStop();
        }
    }
}
