package dev.muster.membership.lease;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.NodeId;
import dev.muster.membership.Witness;
import dev.muster.membership.lease.DeadMemberTracker.PortStatus;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Reads and writes the cluster record through a {@link Witness} with a timeout, and probes the recorded members that
 * ran on this machine. Thread safe.
 */
public final class ClusterRecordClient {
    private static final long TIMEOUT_SECONDS = 3;

    private final Witness witness;
    private final NodeId self;
    private final Executor probeExecutor;

    /** Creates a client that runs its blocking port probes on {@code probeExecutor}. */
    public ClusterRecordClient(Witness witness, NodeId self, Executor probeExecutor) {
        this.witness = witness;
        this.self = self;
        this.probeExecutor = probeExecutor;
    }

    /**
     * A cluster record, and those of its voters that ran on this machine and whose ports are now closed. If the record
     * has no voters, its former members are probed instead.
     */
    public record ProbedRecord(ClusterRecord record, SortedSet<NodeId> exitedLocally) {}

    /** Reads the current record. The stage fails if the store does not respond in time. */
    public CompletionStage<ClusterRecord> read() {
        return callWithTimeout(Witness::read);
    }

    /** Replaces the record by compare-and-set, and returns the record that is stored afterward. */
    public CompletionStage<ClusterRecord> replace(ClusterRecord next) {
        return callWithTimeout(store -> store.replace(next));
    }

    private CompletionStage<ClusterRecord> callWithTimeout(Function<Witness, CompletionStage<ClusterRecord>> request) {
        try {
            return request.apply(witness).toCompletableFuture().copy().orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (RuntimeException thrown) {
            return CompletableFuture.failedFuture(thrown);
        }
    }

    /**
     * Probes the ports of the record's members that ran on this machine. A local refusal cannot come from a proxy, so
     * it proves that the process has exited.
     */
    public CompletionStage<ProbedRecord> probeLocalMembers(ClusterRecord record) {
        return CompletableFuture.supplyAsync(
                () -> {
                    SortedSet<NodeId> exitedLocally =
                            new TreeSet<>(record.voters().isEmpty() ? record.out() : record.voters());
                    exitedLocally.removeIf(node -> !isOnThisMachine(node)
                            || PortProber.probe(node, PortProber.TIMEOUT_MILLIS) != PortStatus.REFUSED);
                    return new ProbedRecord(record, exitedLocally);
                },
                probeExecutor);
    }

    private boolean isOnThisMachine(NodeId node) {
        try {
            return node.host().equals(self.host())
                    || InetAddress.getByName(node.host()).isLoopbackAddress();
        } catch (UnknownHostException unknown) {
            return false;
        }
    }
}
