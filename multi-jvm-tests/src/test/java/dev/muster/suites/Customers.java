package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * Three clients that add items one at a time to their own carts, so every reply is predictable. Each client uses one
 * node until the set of usable nodes changes.
 */
final class Customers implements AutoCloseable {
    private static final int CUSTOMERS = 3;
    private static final int CARTS = 8;

    private final ExecutorService threads = Executors.newFixedThreadPool(CUSTOMERS);
    private final List<CompletableFuture<Void>> customers = new ArrayList<>();
    private final AtomicLong rounds = new AtomicLong();
    /**
     * Requests hold the read lock, and changing the nodes takes the write lock. The lock is fair so that the change is
     * not starved.
     */
    private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock(true);

    private final ClientLatencies waits = new ClientLatencies();
    private List<ClusterNode> nodes;
    private volatile boolean isOver;

    Customers(Collection<ClusterNode> nodes) {
        this.nodes = List.copyOf(nodes);
        for (int i = 0; i < CUSTOMERS; i++) {
            int customer = i;
            customers.add(CompletableFuture.runAsync(() -> buy(customer), threads));
        }
    }

    /** Switches to these nodes. On return, no request is in flight through any other node. */
    void use(Collection<ClusterNode> others) {
        use(others, () -> {});
    }

    /** Switches to these nodes and runs the action while no request is in flight. */
    void use(Collection<ClusterNode> others, Runnable action) {
        lock.writeLock().lock();
        try {
            nodes = List.copyOf(others);
            action.run();
        } finally {
            lock.writeLock().unlock();
        }
    }

    /** Summarizes the latencies of the rounds since the last call. A round adds one item to each cart of a customer. */
    String takeWaits() {
        return waits.take();
    }

    /**
     * Waits until the customers have completed {@code more} further rounds on average, or one of them got a wrong
     * reply.
     */
    void awaitRounds(Cluster cluster, int more) {
        long enough = rounds.get() + (long) more * CUSTOMERS;
        cluster.await(
                "customers were served " + more + " times more",
                Cluster.PATIENCE,
                () -> rounds.get() >= enough || customers.stream().anyMatch(CompletableFuture::isDone));
        customers.stream().filter(CompletableFuture::isDone).forEach(CompletableFuture::join);
    }

    private void buy(int customer) {
        for (long round = 1; !isOver; round++) {
            lock.readLock().lock();
            try {
                ClusterNode node = nodes.get(customer % nodes.size());
                long beginNanos = System.nanoTime();
                assertThat(node.<List<Long>>call(member -> put(member, customer)))
                        .as("pieces in each cart of customer %s, says %s", customer, node)
                        .containsOnly(round);
                waits.add(System.nanoTime() - beginNanos);
            } finally {
                lock.readLock().unlock();
            }
            rounds.incrementAndGet();
        }
    }

    /** Adds one item to each of the customer's carts. Runs in a node's JVM. */
    private static List<Long> put(Node node, int customer) {
        List<CompletableFuture<Long>> answers = new ArrayList<>();
        for (int i = 0; i < CARTS; i++) {
            answers.add(LedgerRequests.untilDone(node.entity(Cart.class, customer + "-" + i), new Cart.Put(1)));
        }
        return new ArrayList<>(answers.stream().map(CompletableFuture::join).toList());
    }

    /** Stops the customers and rethrows any failure. */
    @Override
    public void close() {
        isOver = true;
        threads.shutdown();
        customers.forEach(CompletableFuture::join);
    }
}
