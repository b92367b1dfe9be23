package dev.muster.runtime.coordination;

import dev.muster.entities.foundation.threads.Platform;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * Runs the production locks and cells on one incarnation of a simulated node. Leader elections are left out, because
 * each needs a thread of its own. Not thread safe.
 */
public final class SimulatedCoordination {
    private final SimulatedNode node;
    private final SimulatedCluster cluster;
    private final Coordination.Setup setup = new Coordination.Setup();
    private final Coordination coordination;

    public SimulatedCoordination(SimulatedNode node) {
        this.node = node;
        this.cluster = node.cluster();
        this.coordination = setup.attach(new Host());
    }

    /** Returns the internal entity types that the node must host. */
    public List<EntityType<?>> entityTypes() {
        return setup.entityTypes();
    }

    public Locks locks() {
        return coordination.locks();
    }

    public Cells cells() {
        return coordination.cells();
    }

    /** Releases the locks of a node that can never act again. */
    public void onNodeRemoved(long nodeUid) {
        node.executor().execute(() -> setup.membership().onTerminated(nodeUid));
    }

    private final class Host implements CoordinationHost {
        @Override
        public <E extends Entity<E>> EntityRef<E> entity(Class<E> type, String id) {
            return node.entity(type, id);
        }

        /** The scheduler of a closed simulation may already serve another one. */
        @Override
        public Platform platform() {
            return cluster.isClosed() ? Platform.Real.INSTANCE : cluster.scheduler();
        }

        @Override
        public Executor executorAfter(Duration delay) {
            return task -> cluster.runOnKitThread(
                    "used a lock",
                    () -> cluster.submitAfter(delay, () -> node.executor().execute(task)));
        }

        @Override
        public Thread newThread(String name, Runnable work) {
            throw new UnsupportedOperationException("A simulated node cannot run a leader election");
        }

        @Override
        public long selfUid() {
            return node.id().uid();
        }

        @Override
        public boolean mayHoldLocks() {
            return node.hasLease();
        }

        @Override
        public CompletionStage<Void> whenAdmitted() {
            return CompletableFuture.allOf();
        }

        @Override
        public boolean isTerminated() {
            return !node.isRunning();
        }

        @Override
        public boolean isMember(long nodeUid) {
            return cluster.findMemberName(nodeUid).isPresent();
        }

        @Override
        public Optional<String> findAddress(long nodeUid) {
            return cluster.findMemberName(nodeUid);
        }

        @Override
        public List<LeaderCandidate> leaderCandidates() {
            return List.of();
        }

        /** A simulated node is a member from its start, so any other uid belongs to a removed node. */
        @Override
        public void checkTermination(long nodeUid) {
            onNodeRemoved(nodeUid);
        }
    }
}
