package dev.muster.membership.record;

import dev.muster.membership.NodeId;
import dev.muster.membership.exit.DeadMemberTracker.PortStatus;
import dev.muster.membership.exit.NodeFileLocks;
import dev.muster.membership.exit.PortProber;
import dev.muster.membership.threads.NodeThreads;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Reads and writes the cluster record through a {@link Witness} with a timeout, and collects evidence about the
 * recorded members. Thread safe.
 */
public final class ClusterRecordClient {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private final NodeThreads threads;
    private final Witness witness;
    private final NodeId self;
    private final NodeFileLocks fileLocks;
    private final Executor probeExecutor;

    /** Creates a client that runs its blocking port probes on {@code probeExecutor}. */
    public ClusterRecordClient(
            Witness witness, NodeId self, NodeFileLocks fileLocks, Executor probeExecutor, NodeThreads threads) {
        this.threads = threads;
        this.fileLocks = fileLocks;
        this.witness = witness;
        this.self = self;
        this.probeExecutor = probeExecutor;
    }

    /** A cluster record, with evidence about its voters or, if it has none, about its former members. */
    public record ProbedRecord(ClusterRecord record, VoterEvidence evidence) {}

    /** Reads the current record. The stage fails if the store does not respond in time. */
    public CompletionStage<ClusterRecord> read() {
        return callWithTimeout(Witness::read);
    }

    /** Replaces the record by compare-and-set, and returns the record that is stored afterward. */
    public CompletionStage<ClusterRecord> replace(ClusterRecord next) {
        return callWithTimeout(store -> store.replace(next));
    }

    private <T> CompletionStage<T> callWithTimeout(Function<Witness, CompletionStage<T>> request) {
        try {
            return threads.orTimeout(
                    request.apply(witness).toCompletableFuture().copy(), TIMEOUT);
        } catch (RuntimeException thrown) {
            return CompletableFuture.failedFuture(thrown);
        }
    }

    /** Checks the file locks of the record's members, and also their ports and activity if they ignore challenges. */
    public CompletionStage<ProbedRecord> probeMembers(ClusterRecord record) {
        if (record.equals(ClusterRecord.NONE) && witness instanceof ActivityWitness observer) {
            return callWithTimeout(store -> observer.hasRecordExpired())
                    .thenApply(hasExpired -> new ProbedRecord(
                            record, new VoterEvidence(new TreeSet<>(), new TreeSet<>(), false, hasExpired)));
        }
        boolean ignoresChallenges = !record.voters().isEmpty() && !RecordFlags.isAnswering(record);
        CompletionStage<Boolean> activity = ignoresChallenges && witness instanceof ActivityWitness observer
                ? CompletableFuture.supplyAsync(
                                () -> fileLocks.existedBefore(ClusterIds.formedBy(record.clusterId())), probeExecutor)
                        .thenCompose(mayShareLocks ->
                                callWithTimeout(store -> observer.isEarlierReleaseActive(record, mayShareLocks)))
                : CompletableFuture.completedFuture(false);
        return activity.thenApplyAsync(
                isActive -> new ProbedRecord(record, collectEvidence(record, ignoresChallenges, isActive)),
                probeExecutor);
    }

    private VoterEvidence collectEvidence(ClusterRecord record, boolean probesPorts, boolean isActive) {
        SortedSet<NodeId> exited = new TreeSet<>();
        SortedSet<NodeId> refusing = new TreeSet<>();
        int running = 0;
        for (NodeId node : record.voters().isEmpty() ? record.out() : record.voters()) {
            switch (fileLocks.check(node)) {
                case EXITED -> exited.add(node);
                case RUNNING -> running++;
                case UNKNOWN -> {
                    if (probesPorts
                            && hasLocalAddress(node)
                            && PortProber.probe(node, PortProber.TIMEOUT_MILLIS) == PortStatus.REFUSED) {
                        refusing.add(node);
                    }
                }
            }
        }
        return new VoterEvidence(
                exited, refusing, isActive || 2 * running > record.voters().size(), false);
    }

    private boolean hasLocalAddress(NodeId node) {
        try {
            return node.host().equals(self.host())
                    || InetAddress.getByName(node.host()).isLoopbackAddress();
        } catch (UnknownHostException unknown) {
            return false;
        }
    }
}
