package dev.muster.sharding.testkit.simulation;

import dev.muster.entities.storage.PatchedState;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.bridge.CommittedStates;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;

/**
 * One node's access to the {@link SimulatedStore} without fences, as views need it, and to a database beside that
 * store. Requests take time and suffer the store's faults. Not thread safe.
 */
public final class SimulatedReads implements CommittedStates.Source {
    private final SimulatedNode node;
    private final SimulatedCluster cluster;
    private final String participant;

    /** Creates the access of a participant of the trace. */
    public SimulatedReads(SimulatedNode node, String participant) {
        this.node = node;
        this.cluster = node.cluster();
        this.participant = participant;
    }

    public CommittedStates statesOf(String typeName) {
        return new CommittedStates(
                Objects.requireNonNull(node.gateway(typeName), typeName).typeContext());
    }

    /** Returns the ids of a type that have stored data, in order, without latency or faults. */
    public List<String> listIds(String typeName) {
        return StoredEntity.listIds(
                cluster.store(),
                Objects.requireNonNull(node.gateway(typeName), typeName).typeContext());
    }

    /** Returns a number that changes with every write of an entity, including a patch. */
    public long changeCountOf(String persistenceId) {
        return cluster.store().dataOf(persistenceId).changeCount();
    }

    @Override
    public CommittedStates.Revision readState(String persistenceId) {
        failIfStruck();
        StoredData data = cluster.store().dataOf(persistenceId);
        return new CommittedStates.Revision(
                data.recordRevision(), data.stateRecord().orElse(null));
    }

    @Override
    public Optional<SelectedSnapshot> readNewestSnapshot(String snapshotId) {
        return cluster.store().dataOf(snapshotId).latestSnapshot(Long.MAX_VALUE);
    }

    @Override
    public long replay(String persistenceId, long fromSequenceNr, Consumer<PersistentRepr> consumer) {
        if (PatchedState.ownerIdOf(persistenceId).equals(persistenceId)) {
            failIfStruck();
        }
        return cluster.store().dataOf(persistenceId).replay(fromSequenceNr, consumer);
    }

    /** Returns an executor whose tasks start after the latency of a request, in any order. */
    public Executor afterLatency() {
        return task -> transmit(() -> node.executor().execute(task));
    }

    /** Sends a request to a database. A write may take effect although it fails, even long afterward. */
    public <T> CompletableFuture<T> request(boolean isWrite, Supplier<T> operation) {
        CompletableFuture<T> response = new CompletableFuture<>();
        transmit(() -> {
            Runnable outcome;
            try {
                T result = execute(isWrite, operation);
                outcome = () -> response.complete(result);
            } catch (IllegalStateException failure) {
                outcome = () -> response.completeExceptionally(failure);
            }
            afterLatency().execute(outcome);
        });
        return response;
    }

    private <T> T execute(boolean isWrite, Supplier<T> operation) {
        failIfStruck();
        if (isWrite && cluster.faults().strikes(InjectedFault.LATE_COMMIT, participant)) {
            cluster.trace()
                    .addFault(participant, () -> "the database reports a failure for a write that arrives later");
            cluster.latencies().transmitUnordered(cluster.latencies().drawInjectedDelayNanos(participant), () -> {
                Object unused = operation.get();
            });
            throw SimulatedStore.injectedFailure("the write timed out");
        }
        T result = operation.get();
        if (isWrite && cluster.faults().strikes(InjectedFault.UNKNOWN_WRITE_OUTCOME, participant)) {
            cluster.trace()
                    .addFault(participant, () -> "the database reports a failure for a write that has committed");
            throw SimulatedStore.injectedFailure("the write timed out");
        }
        return result;
    }

    private void failIfStruck() {
        if (cluster.store().isDown() || cluster.faults().strikes(InjectedFault.STORE_FAILURE, participant)) {
            cluster.trace().addFault(participant, () -> "a request to the database fails");
            throw SimulatedStore.injectedFailure("the store is unavailable");
        }
    }

    private void transmit(Runnable arrival) {
        cluster.latencies().transmitInAnyOrder("a request of " + participant, participant, arrival);
    }
}
