package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import dev.muster.faults.FaultKind;
import dev.muster.faults.NetworkMode;
import dev.muster.runtime.Node;
import dev.muster.runtime.coordination.Lock;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.FaultInForce;
import dev.muster.testkit.NodeSetup;
import dev.muster.testkit.Probe;
import dev.muster.testkit.history.Checks;
import dev.muster.testkit.history.Event;
import dev.muster.testkit.history.History;
import dev.muster.testkit.history.Operation;
import dev.muster.testkit.history.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A refused connection does not prove that a process has exited. The node behind the firewall holds a lock and reads a
 * counter that it owns, while a node of the majority waits for that lock and writes that counter. Either side
 * might take over too early, so a second lock and counter have the roles reversed.
 *
 * <p>The test needs namespaces, because with nftables a node's port probes come from 127.0.0.1 and bypass the firewall.
 */
@Tag("slow")
@ClusterTest(
        nodes = 3,
        entities = Counter.class,
        setup = RejectingFirewallIT.Setup.class,
        faults = FaultKind.PARTITION,
        network = NetworkMode.NAMESPACES)
class RejectingFirewallIT {
    private static final Duration ASK_TIMEOUT = Duration.ofMillis(500);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    /** Long enough for a lease to expire and for an evicted node to read the cluster record and stop. */
    private static final Duration OBSERVATION = Duration.ofSeconds(20);

    static final class Setup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            new PrivateTempDirectory().prepare(name, node);
            node.coordination();
        }
    }

    @Test
    void the_majority_continues_safely_after_a_node_rejects_for_two_seconds(Cluster cluster, History history) {
        requireSafeUnder(cluster, history, () -> {
            FaultInForce firewall = cluster.network().reject(cluster.node("n3"));
            cluster.during("the firewall rejects", Duration.ofSeconds(2), () -> true);
            firewall.heal();
        });
    }

    @Test
    void the_majority_takes_over_safely_from_a_node_that_rejects_permanently(Cluster cluster, History history) {
        requireSafeUnder(cluster, history, () -> cluster.network().reject(cluster.node("n3")));

        cluster.awaitUp(cluster.nodes("n1", "n2"), Cluster.PATIENCE);
        awaitLock(cluster.node("n1"), "n3");
    }

    private static void requireSafeUnder(Cluster cluster, History history, Runnable fault) {
        cluster.awaitAllUp();
        PrivateTempDirectory.awaitLockFiles(cluster);
        ClusterNode faulty = cluster.node("n3");
        ClusterNode healthy = cluster.node("n1");
        String faultyId = prepareContention(cluster, history, faulty, healthy);
        String healthyId = prepareContention(cluster, history, healthy, faulty);

        List<CompletableFuture<Void>> clients = List.of(
                startClient(() -> read(history, faulty, faultyId)),
                startClient(() -> addAndRead(history, healthy, faultyId)),
                startClient(() -> read(history, healthy, healthyId)),
                startClient(() -> addAndRead(history, faulty, healthyId)));
        fault.run();
        clients.forEach(CompletableFuture::join);

        assertAll(
                () -> List.of(faultyId, healthyId).forEach(id -> requireMajorityServes(cluster, history, id)),
                () -> Checks.all(history.transcript()).requireValid());
    }

    /** Makes the rival wait for a lock named after its holder, and returns the id of a counter that the holder owns. */
    private static String prepareContention(Cluster cluster, History history, ClusterNode holder, ClusterNode rival) {
        contendForLock(holder, holder.name());
        awaitLock(holder, holder.name());
        contendForLock(rival, holder.name());
        String id = findCounterOwnedBy(cluster, holder);
        cluster.await(
                id + " is in use", Cluster.PATIENCE, () -> addAndRead(history, rival, id) && read(history, holder, id));
        return id;
    }

    private static void requireMajorityServes(Cluster cluster, History history, String id) {
        List<ClusterNode> majority = cluster.nodes("n1", "n2");
        assertThat(majority)
                .filteredOn(ClusterNode::isTerminated)
                .as("stopped nodes of the majority")
                .isEmpty();
        for (ClusterNode node : majority) {
            cluster.await(node + " writes and reads", Cluster.PATIENCE, () -> addAndRead(history, node, id));
        }
    }

    private static String findCounterOwnedBy(Cluster cluster, ClusterNode owner) {
        for (int number = 0; number < 1_000; number++) {
            String id = "counter-" + number;
            owner.run(node -> LedgerRequests.untilDone(node.entity(Counter.class, id), new Counter.Get())
                    .join());
            if (cluster.ownerOf(Counter.class, id).equals(owner)) {
                return id;
            }
        }
        throw new AssertionError(owner + " owns no counter");
    }

    private static CompletableFuture<Void> startClient(BooleanSupplier request) {
        long endNanos = System.nanoTime() + OBSERVATION.toNanos();
        return CompletableFuture.runAsync(
                () -> {
                    while (System.nanoTime() - endNanos < 0) {
                        boolean hasSucceeded = request.getAsBoolean();
                        LockSupport.parkNanos(
                                POLL_INTERVAL.multipliedBy(hasSucceeded ? 1 : 5).toNanos());
                    }
                },
                RejectingFirewallIT::startDaemon);
    }

    private static boolean addAndRead(History history, ClusterNode client, String id) {
        Outcome outcome = history.attempt(
                client.name() + "/" + id,
                new Operation.CounterAdd(id, 1),
                () -> client.call(node -> ask(node, id, new Counter.Add(1))));
        return outcome instanceof Outcome.Ok && read(history, client, id);
    }

    private static boolean read(History history, ClusterNode client, String id) {
        Outcome outcome = history.attempt(
                client.name() + "/" + id,
                new Operation.CounterRead(id),
                () -> client.call(node -> ask(node, id, new Counter.Get())));
        return outcome instanceof Outcome.Ok;
    }

    private static long ask(Node node, String id, Counter.Command<Long> command) {
        return node.entity(Counter.class, id)
                .ask(command, ASK_TIMEOUT)
                .toCompletableFuture()
                .join();
    }

    private static void contendForLock(ClusterNode contender, String lockName) {
        String name = contender.name();
        contender.run(node -> startDaemon(() -> acquireAndReport(node, name, lockName)));
    }

    /** Runs until the node's JVM exits, because a lapsed lock that is held again must be reported too. */
    private static void acquireAndReport(Node node, String name, String lockName) {
        Lock lock = node.locks().acquire(lockName, Cluster.PATIENCE);
        while (true) {
            long beforeNanos = System.nanoTime();
            if (lock.isHeld()) {
                Probe.push(new Event.LockHeld(beforeNanos, System.nanoTime(), name, lockName, lock.token()));
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }

    private static void awaitLock(ClusterNode node, String lockName) {
        node.awaitEvent(
                "it holds the lock " + lockName,
                Cluster.PATIENCE,
                event -> event.value() instanceof Event.LockHeld held
                        && held.lock().equals(lockName));
    }

    private static void startDaemon(Runnable task) {
        Thread thread = new Thread(task);
        thread.setDaemon(true);
        thread.start();
    }
}
