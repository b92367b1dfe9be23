package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.faults.FaultKind;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.NetworkMode;
import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterProperty;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.PlanRun;
import dev.muster.testkit.formation.Formation;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

/** Tests that each transfer runs completely and exactly once, or not at all, under node and network faults. */
@ClusterTest(
        nodes = 3,
        formation = Formation.TOGETHER,
        entities = {Account.class, Transfer.class},
        network = {NetworkMode.NFTABLES, NetworkMode.PROXY})
class MoneyIT {
    private static final int MIN_OF_EACH_KIND = 10_000;
    /** On a slow machine the fault plan is repeated, so that all transfers start under faults. */
    private static final int MAX_ROUNDS = 5;

    private static final int AT_ONCE = 200;
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    /** Starts transfers through one node, and remembers which were acknowledged. */
    static final class Client {
        private final ClusterNode node;
        private final BitSet acknowledged = new BitSet();
        private int begun;

        Client(ClusterNode node) {
            this.node = node;
        }

        /** A transfer is acknowledged when it has started, so the latest ones are unfinished on return. */
        void startBothKinds(Cluster cluster) {
            cluster.await("transfers of both kinds are acknowledged", Cluster.PATIENCE, () -> {
                startMore();
                return fewest(acknowledged) >= AT_ONCE / 2;
            });
        }

        void startMore() {
            sendThrough(node, begun).forEach(acknowledged::set);
            begun += AT_ONCE;
        }

        void requireRightBooks(Cluster cluster) {
            cluster.awaitAllUp();
            MoneyIT.requireRightBooks(cluster, begun, acknowledged);
        }
    }

    @Tag("chaos")
    @ClusterProperty(
            runs = 1,
            duration = "120s",
            faults = {FaultKind.CRASH, FaultKind.PAUSE, FaultKind.CUT, FaultKind.PARTITION},
            shrinkTries = 0)
    void no_transfer_is_half_done_or_done_twice(Cluster cluster, FaultPlan plan) {
        cluster.awaitAllUp();
        BitSet acknowledged = new BitSet();
        int begun = 0;
        int rounds = 0;
        for (; rounds < MAX_ROUNDS && fewest(acknowledged) < MIN_OF_EACH_KIND; rounds++) {
            begun = sendUnder(plan, cluster, begun, acknowledged);
        }
        System.out.println("transfers: " + begun + " begun in " + rounds + " rounds of faults, acknowledged "
                + workflows(acknowledged) + " by workflows and "
                + (acknowledged.cardinality() - workflows(acknowledged)) + " by messages");

        requireRightBooks(cluster, begun, acknowledged);
        assertThat(fewest(acknowledged)).isGreaterThanOrEqualTo(MIN_OF_EACH_KIND);
    }

    /**
     * Queries the workflows only after the money has arrived, because they must finish without being activated by a
     * request.
     */
    static void requireRightBooks(Cluster cluster, int begun, BitSet acknowledged) {
        ClusterNode auditor = cluster.node("n1");
        try {
            cluster.await(
                    "all that was acknowledged has arrived",
                    Cluster.PATIENCE,
                    () -> auditor.<Boolean>call(node -> hasArrived(node, acknowledged), Cluster.PATIENCE));
            cluster.awaitOnAll(
                    "nothing is under way",
                    node -> node.unanswered(Account.class).isEmpty()
                            && node.unanswered(Transfer.class).isEmpty());
            cluster.await(
                    "each transfer has both its legs or none, and each workflow is over",
                    Cluster.PATIENCE,
                    () -> faults(auditor, begun, acknowledged).isEmpty());
        } catch (AssertionError wrong) {
            throw new AssertionError("the books say: " + faults(auditor, begun, acknowledged), wrong);
        }
    }

    private static boolean hasArrived(Node node, BitSet acknowledged) {
        Account.Balance total = TransferAudit.total(node);
        return total.cents() == 0 && total.legs() >= 2L * acknowledged.cardinality();
    }

    private static List<String> faults(ClusterNode auditor, int begun, BitSet acknowledged) {
        return auditor.call(node -> TransferAudit.faults(node, begun, acknowledged), Cluster.PATIENCE);
    }

    private static long workflows(BitSet ids) {
        return ids.stream().filter(TransferAudit::isWorkflow).count();
    }

    private static long fewest(BitSet ids) {
        return Math.min(workflows(ids), ids.cardinality() - workflows(ids));
    }

    /** Starts transfers until the fault plan ends, and returns the next unused id. */
    private static int sendUnder(FaultPlan plan, Cluster cluster, int firstId, BitSet acknowledged) {
        int next = firstId;
        try (PlanRun run = cluster.run(plan)) {
            for (List<ClusterNode> clients = clients(cluster);
                    !run.isOver() && !clients.isEmpty();
                    clients = clients(cluster)) {
                for (ClusterNode node : clients) {
                    sendThrough(node, next).forEach(acknowledged::set);
                    next += AT_ONCE;
                }
            }
            run.await();
        }
        cluster.recover();
        cluster.awaitAllUp();
        return next;
    }

    /** Leaves out nodes that have downed themselves. They fail at once, which would use up millions of ids to audit. */
    private static List<ClusterNode> clients(Cluster cluster) {
        return cluster.awake().stream().filter(node -> !node.isTerminated()).toList();
    }

    /** Returns the ids of the acknowledged transfers. The outcome of the others is unknown. */
    private static List<Integer> sendThrough(ClusterNode client, int firstId) {
        try {
            return client.call(
                    node -> IntStream.range(firstId, firstId + AT_ONCE)
                            .mapToObj(id -> begin(node, id)
                                    .handle((answer, failure) -> failure == null ? List.of(id) : List.<Integer>of())
                                    .toCompletableFuture())
                            .toList()
                            .stream()
                            .map(CompletableFuture::join)
                            .flatMap(List::stream)
                            .toList(),
                    PATIENCE.multipliedBy(2));
        } catch (RuntimeException died) { // The node may also be cut off from the test JVM.
            return List.of();
        }
    }

    private static CompletionStage<?> begin(Node node, int id) {
        Transfer.Plan plan = TransferAudit.plan(id);
        return TransferAudit.isWorkflow(id)
                ? node.entity(Transfer.class, "t" + id).ask(Transfer.start(plan), PATIENCE)
                : node.entity(Account.class, plan.from()).ask(new Account.Send(plan), PATIENCE);
    }
}
