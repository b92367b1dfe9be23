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

/** Asks a {@link Witness} with a limit of time, and looks at the ports of this machine. Thread safe. */
public final class ClusterRecordClient {
    private static final long TIMEOUT_SECONDS = 3;

    private final Witness witness;
    private final NodeId self;
    private final Executor probeExecutor;

    /** {@code probeExecutor} is where ports are tried. */
    public ClusterRecordClient(Witness witness, NodeId self, Executor probeExecutor) {
        this.witness = witness;
        this.self = self;
        this.probeExecutor = probeExecutor;
    }

    /** A record, and its voters who listened on this machine and do so no more; where all have left, those who are out. */
    public record ProbedRecord(ClusterRecord record, SortedSet<NodeId> exitedLocally) {}

    /** The present record; fails if the store does not answer in time. */
    public CompletionStage<ClusterRecord> read() {
        return callWithTimeout(Witness::read);
    }

    /** Replaces the record, and says which is present then. */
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

    /** Adds who has ended on this machine: there a refused connection comes from nobody else. */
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
