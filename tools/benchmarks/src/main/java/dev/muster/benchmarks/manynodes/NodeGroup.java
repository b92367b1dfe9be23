package dev.muster.benchmarks.manynodes;

import dev.muster.benchmarks.load.TargetEntity;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;
import org.apache.pekko.cluster.Cluster;

/**
 * The nodes of one JVM, identified by their ports. A node belongs to the group from the end of its start until it is
 * asked to leave or exits by itself. Thread safe.
 */
final class NodeGroup<N extends HostedNode> {
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final BiFunction<Integer, List<Integer>, N> starter;
    private final Poller poller;
    private final Map<Integer, N> nodes = new TreeMap<>();
    private final Set<Integer> lostLeases = new HashSet<>();
    private int exits;

    /** Creates an empty group, whose nodes {@code starter} starts from a port and the ports of the seeds. */
    NodeGroup(BiFunction<Integer, List<Integer>, N> starter, Poller poller) {
        this.starter = starter;
        this.poller = poller;
    }

    /** Starts the nodes concurrently and waits for all of them. */
    void start(List<Integer> ports, List<Integer> seedPorts) throws InterruptedException {
        runConcurrently(ports, port -> add(port, starter.apply(port, seedPorts)), "started");
    }

    /** Has the nodes leave concurrently and waits for all of them. */
    void stop(List<Integer> ports) throws InterruptedException {
        runConcurrently(remove(ports), HostedNode::leave, "stopped");
    }

    /** Waits until every node has a lease and sees {@code count} members. Fails early if a node has exited. */
    void awaitMembers(int count) throws InterruptedException {
        poller.await(
                () -> {
                    requireNoExit();
                    return running().stream().allMatch(node -> node.hasLease() && node.seesMembers(count));
                },
                () -> running().stream()
                                .filter(node -> !node.seesMembers(count))
                                .count() + " nodes do not see "
                        + count + " reachable members, and "
                        + running().stream().filter(node -> !node.hasLease()).count() + " have no lease");
    }

    /** Reads all entities, through each node in turn, and repeats the reads that fail. Returns the totals. */
    Map<Integer, Long> readEntities(int count) throws InterruptedException {
        Map<Integer, Long> totals = new ConcurrentHashMap<>();
        Set<Integer> unasked = ConcurrentHashMap.newKeySet();
        IntStream.range(0, count).forEach(unasked::add);
        poller.await(
                () -> {
                    List<N> callers = requireRunning();
                    for (int entity : List.copyOf(unasked)) {
                        unasked.remove(entity);
                        callers.get(entity % callers.size())
                                .read(entity)
                                .whenCompleteAsync(
                                        (total, failure) -> {
                                            if (failure == null) {
                                                totals.put(entity, total);
                                            } else {
                                                unasked.add(entity);
                                            }
                                        },
                                        TargetEntity.DIRECT_EXECUTOR);
                    }
                    return totals.size() == count;
                },
                () -> totals.size() + " of " + count + " entities have answered");
        return totals;
    }

    /** Returns the port of the cluster's oldest member, which may be in another JVM. */
    int oldestPort() {
        return StreamSupport.stream(
                        Cluster.get(requireRunning().get(0).system())
                                .state()
                                .getMembers()
                                .spliterator(),
                        false)
                .reduce((first, second) -> first.isOlderThan(second) ? first : second)
                .flatMap(oldest -> oldest.address().getPort())
                .orElseThrow();
    }

    synchronized List<N> running() {
        return List.copyOf(nodes.values());
    }

    /** Runs the action on a random node, if any is left. The node does not begin to leave during the action. */
    synchronized void withAnyNode(Consumer<N> action) {
        if (!nodes.isEmpty()) {
            action.accept(running().get(ThreadLocalRandom.current().nextInt(nodes.size())));
        }
    }

    /** Records the nodes that have exited or have no lease right now. */
    synchronized void sampleHealth() {
        int before = nodes.size();
        nodes.values().removeIf(node -> node.system().whenTerminated().isCompleted());
        exits += before - nodes.size();
        nodes.forEach((port, node) -> {
            if (!node.hasLease()) {
                lostLeases.add(port);
            }
        });
    }

    /** Returns the nodes that were without a lease since the last call, and all exits so far. */
    synchronized ClusterHealth takeHealth() {
        sampleHealth();
        ClusterHealth health = new ClusterHealth(nodes.size(), lostLeases.size(), exits);
        lostLeases.clear();
        return health;
    }

    private synchronized void add(int port, N node) {
        nodes.put(port, node);
    }

    private synchronized List<N> remove(List<Integer> ports) {
        List<N> removed =
                ports.stream().filter(nodes::containsKey).map(nodes::get).toList();
        ports.forEach(nodes::remove);
        return removed;
    }

    private synchronized void requireNoExit() {
        if (exits > 0) {
            throw new IllegalStateException(exits + " nodes have exited");
        }
    }

    private List<N> requireRunning() {
        List<N> running = running();
        if (running.isEmpty()) {
            throw new IllegalStateException("No node is running");
        }
        return running;
    }

    private <T> void runConcurrently(List<T> items, Consumer<T> action, String outcome) throws InterruptedException {
        List<CompletableFuture<Void>> tasks = items.stream()
                .map(item -> CompletableFuture.runAsync(() -> action.accept(item), threads))
                .toList();
        poller.await(
                () -> tasks.stream().allMatch(Future::isDone),
                () -> tasks.stream().filter(Future::isDone).count() + " of " + tasks.size() + " nodes have " + outcome);
        tasks.forEach(CompletableFuture::join);
    }
}
