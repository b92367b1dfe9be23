package dev.muster.runtime.durable;

import dev.muster.crdt.durable.DurableLog;
import dev.muster.entities.journal.JournalSession;
import dev.muster.entities.journal.SystemStore;
import dev.muster.membership.NodeLease;
import dev.muster.membership.marker.GuardedBy;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.jspecify.annotations.Nullable;

/**
 * Stores the log of durable keys as the events of a single persistence id. The log thereby gets the journal's fencing,
 * backup and rescue, on every store. The id belongs to no entity type, so event readers never see these events. Thread
 * safe.
 */
public final class JournalDurableLog implements DurableLog {
    private final ActorSystem system;
    private final String persistenceId;
    private final NodeLease lease;
    private final CompletableFuture<Void> leaseNeeded = new CompletableFuture<>();

    @GuardedBy("this")
    private @Nullable Writer writer;

    /**
     * Creates the log of a cluster in the actor system's journal. The log opens only while the node has a lease, so a
     * node of a second cluster cannot take it over.
     */
    public JournalDurableLog(ClassicActorSystemProvider system, NodeLease lease, String clusterName) {
        this.lease = lease;
        this.system = system.classicSystem();
        this.persistenceId = persistenceId(clusterName);
    }

    /** Returns the persistence id under which a cluster's log is stored. */
    public static String persistenceId(String clusterName) {
        return "muster:durable-keys:" + clusterName;
    }

    /** Returns a stage that completes when this node first becomes the log's writer, for which it needs a lease. */
    public CompletionStage<Void> whenLeaseNeeded() {
        return leaseNeeded;
    }

    /** Starts a new session on every call, because the journal fence is acquired only by a recovery. */
    @Override
    public CompletionStage<List<byte[]>> open() {
        replaceWriter(null);
        leaseNeeded.complete(null);
        return lease.granted().thenCompose(granted -> {
            if (!lease.isValid()) {
                throw new IllegalStateException("this node has no lease, because too few members can reach it");
            }
            Writer opened = new Writer(SystemStore.of(system).openBookkeepingJournal(persistenceId));
            replaceWriter(opened);
            return opened.recover();
        });
    }

    @Override
    public CompletionStage<Void> append(byte[] record) {
        return withWriter(current -> current.append(record));
    }

    @Override
    public CompletionStage<Void> keepLast(int records) {
        return withWriter(current -> current.keepLast(records));
    }

    private synchronized void replaceWriter(@Nullable Writer next) {
        if (writer != null) {
            writer.session.close();
        }
        writer = next;
    }

    private synchronized CompletionStage<Void> withWriter(Function<Writer, CompletableFuture<?>> operation) {
        if (writer == null) {
            return CompletableFuture.failedFuture(new IllegalStateException("the log is not open"));
        }
        Throwable failure = writer.failure;
        return failure != null
                ? CompletableFuture.failedFuture(failure)
                : operation.apply(writer).thenAccept(done -> {});
    }

    /** One hold on the fence. It ends with the first failure, and later calls fail with the same cause. */
    private final class Writer {
        private final JournalSession session;
        private volatile long lastSequenceNr;
        private volatile @Nullable Throwable failure;

        Writer(JournalSession session) {
            this.session = session;
        }

        CompletableFuture<List<byte[]>> recover() {
            Queue<byte[]> records = new ConcurrentLinkedQueue<>();
            return closeOnFailure(session.loadSnapshot()
                            .thenCompose(none -> session.replay(1, entry -> records.add((byte[]) entry.payload()))))
                    .thenApply(highestSequenceNr -> {
                        lastSequenceNr = highestSequenceNr;
                        return List.copyOf(records);
                    });
        }

        CompletableFuture<?> append(byte[] record) {
            long sequenceNr = lastSequenceNr + 1;
            lastSequenceNr = sequenceNr;
            return closeOnFailure(session.append(sequenceNr, List.of(record)));
        }

        CompletableFuture<?> keepLast(int records) {
            return lastSequenceNr > records
                    ? closeOnFailure(session.deleteTo(lastSequenceNr - records))
                    : CompletableFuture.completedFuture(true);
        }

        /** Completes on the dispatcher, so that the caller's callbacks do not hold up the store's threads. */
        private <T> CompletableFuture<T> closeOnFailure(CompletableFuture<T> operation) {
            return operation.whenCompleteAsync(
                    (result, cause) -> {
                        if (cause != null) {
                            failure = cause;
                            session.close();
                        }
                    },
                    system.dispatcher());
        }
    }
}
