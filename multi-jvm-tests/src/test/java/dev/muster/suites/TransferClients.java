package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import java.time.Duration;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * Sends the transfers of {@link TransferAudit} through every node, in batches. Each has an idempotency key. A
 * transfer that fails is repeated only by {@link #finish}, so that an audit can tell whether an acknowledged one was
 * lost.
 */
final class TransferClients implements AutoCloseable {
    private static final int BATCH_SIZE = 20;
    private static final int REPEATED_AT_ONCE = 100;

    /** Longer than the store's timeout, so that an outage that fails a transfer has also failed writes. */
    private static final Duration TIMEOUT = Duration.ofSeconds(12);

    private final Cluster cluster;
    private final Duration pause;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Map<ClusterNode, CompletableFuture<Void>> clients = new LinkedHashMap<>();
    private final AtomicInteger nextId = new AtomicInteger();
    private final AtomicInteger failures = new AtomicInteger();
    private final BitSet acknowledged = new BitSet();
    private volatile boolean isStopped;

    TransferClients(Cluster cluster) {
        this(cluster, Duration.ZERO);
    }

    /** Creates clients that each wait for {@code pause} between two batches. */
    TransferClients(Cluster cluster, Duration pause) {
        this.cluster = cluster;
        this.pause = pause;
        cluster.nodes().forEach(this::startClient);
    }

    /** Starts the client of a node, or replaces it after the node was restarted. */
    void startClient(ClusterNode node) {
        clients.put(node, CompletableFuture.runAsync(() -> sendUntilStopped(node), threads));
    }

    /** Waits until the client of a killed node has ended, so that it does not use the next process. */
    void awaitClientEnd(ClusterNode node) {
        cluster.await("the client of " + node.name() + " ends", Cluster.PATIENCE, clients.get(node)::isDone);
    }

    /** Returns the number of transfers started, which is also the next id. */
    int started() {
        return nextId.get();
    }

    int failures() {
        return failures.get();
    }

    synchronized BitSet acknowledged() {
        return (BitSet) acknowledged.clone();
    }

    /** Waits until 200 transfers that start after this call are acknowledged. */
    void awaitProgress() {
        int firstId = started();
        cluster.await(
                "200 more transfers are acknowledged",
                Cluster.PATIENCE,
                () -> acknowledged().stream().filter(id -> id >= firstId).count() >= 200);
    }

    void awaitFailure() {
        int before = failures();
        cluster.await("a transfer fails", Cluster.PATIENCE, () -> failures() > before);
    }

    /** Stops the clients and repeats the failed transfers until all are acknowledged. */
    void finish() {
        isStopped = true;
        clients.values().forEach(CompletableFuture::join);
        BitSet done = acknowledged();
        List<Integer> failed = IntStream.range(0, started())
                .filter(id -> !done.get(id))
                .boxed()
                .toList();
        // A long outage fails thousands of transfers, which would time out again if they were all sent at once.
        for (int first = 0; first < failed.size(); first += REPEATED_AT_ONCE) {
            repeat(List.copyOf(failed.subList(first, Math.min(failed.size(), first + REPEATED_AT_ONCE))));
        }
    }

    /** A failure makes the call throw, so that a timeout of the wait reports its cause. */
    private void repeat(List<Integer> ids) {
        cluster.await("failed transfers are acknowledged when they are repeated", Cluster.PATIENCE, () -> {
            cluster.node("n1")
                    .run(node -> ids.stream()
                            .map(id -> transfer(node, id).toCompletableFuture())
                            .toList()
                            .forEach(CompletableFuture::join));
            return true;
        });
        synchronized (this) {
            ids.forEach(acknowledged::set);
        }
    }

    /** Sends the transfers with these ids, and returns the ids of those that were acknowledged. */
    List<Integer> send(ClusterNode client, List<Integer> ids) {
        List<Integer> succeeded = client.call(node -> transferAll(node, ids));
        synchronized (this) {
            succeeded.forEach(acknowledged::set);
        }
        failures.addAndGet(ids.size() - succeeded.size());
        return succeeded;
    }

    @Override
    public void close() {
        isStopped = true;
        threads.shutdownNow();
    }

    private void sendUntilStopped(ClusterNode client) {
        while (!isStopped && !client.isTerminated()) {
            int firstId = nextId.getAndAdd(BATCH_SIZE);
            send(client, IntStream.range(firstId, firstId + BATCH_SIZE).boxed().toList());
            LockSupport.parkNanos(pause.toNanos());
        }
    }

    private static List<Integer> transferAll(Node node, List<Integer> ids) {
        List<CompletableFuture<List<Integer>>> outcomes = ids.stream()
                .map(id -> transfer(node, id)
                        .handle((reply, failure) -> failure == null ? List.of(id) : List.<Integer>of())
                        .toCompletableFuture())
                .toList();
        return outcomes.stream().flatMap(outcome -> outcome.join().stream()).toList();
    }

    private static CompletionStage<?> transfer(Node node, int id) {
        Transfer.Plan plan = TransferAudit.plan(id);
        String key = "t" + id;
        return TransferAudit.isWorkflow(id)
                ? node.entity(Transfer.class, key).once(key).ask(Transfer.start(plan), TIMEOUT)
                : node.entity(Account.class, plan.from()).once(key).ask(new Account.Send(plan), TIMEOUT);
    }
}
