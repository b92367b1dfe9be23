package dev.muster.suites;

import dev.muster.faults.FaultKind;
import dev.muster.faults.NetworkMode;
import dev.muster.runtime.Node;
import dev.muster.suites.locks.LockHolder;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import dev.muster.testkit.history.History;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Takes three processes through one fault of each kind. Starting a JVM costs more than any of the checks, so the faults
 * that need the same downing settings share a cluster. The suites that the steps come from have the longer variants.
 */
@Tag("smoke")
class SmokeIT {
    static final class WithLocks implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            new ActivationTracker().prepare(name, node.coordination());
        }
    }

    static final class WithTapes implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            new ActivationTracker().prepare(name, node);
            new PassivatingTapesSetup().prepare(name, node);
        }
    }

    @Test
    @ClusterTest(
            entities = {Ledger.class, Account.class, Transfer.class},
            setup = WithLocks.class,
            jvmFlags = {DowningFlags.LATE, DowningFlags.PATIENT})
    void writes_transfers_and_locks_survive_a_restart_and_a_crash_of_the_oldest_node(Cluster cluster, History history) {
        RollingRestartIT.restartUnderLoad(cluster, history, List.of(cluster.nodes("n1")));

        ClusterNode oldest = OldestMember.of(cluster);
        ClusterNode client = cluster.node("n1");
        LockHolder holder = LockHolder.holdAndLead(cluster, oldest);
        MoneyIT.Client transfers = new MoneyIT.Client(client);
        CrashIT.requireTakenOver(cluster, history, List.of(oldest), () -> transfers.startBothKinds(cluster), () -> {
            transfers.startMore();
            holder.requireSucceeded(client);
            transfers.requireRightBooks(cluster);
        });
    }

    @Test
    @ClusterTest(
            entities = Ledger.class,
            setup = WithTapes.class,
            faults = {FaultKind.PARTITION, FaultKind.RESET},
            network = {NetworkMode.NFTABLES, NetworkMode.PROXY})
    void nothing_is_lost_through_resets_an_isolated_node_and_a_paused_write(Cluster cluster, History history)
            throws InterruptedException {
        MessageOrderIT.requireAllDeliveredThroughResets(cluster);
        SymmetricPartitionIT.requireMajorityGoesOn(cluster, history, cluster.nodes("n1"), cluster.nodes("n2", "n3"));
        StoreFaultsIT.requireStaleWriteRefusedBySqlite(cluster);
    }
}
