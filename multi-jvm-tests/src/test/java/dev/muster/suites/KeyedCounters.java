package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;

/**
 * A set of {@link Counter}s that are incremented together, each time with a new idempotency key. With enough counters,
 * one increment shows that every shard accepts writes, and that none has lost or repeated an earlier one.
 */
final class KeyedCounters {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final Cluster cluster;
    private final int count;
    private long increments;

    KeyedCounters(Cluster cluster, int count) {
        this.cluster = cluster;
        this.count = count;
    }

    List<String> ids() {
        return IntStream.range(0, count).mapToObj(id -> "c" + id).toList();
    }

    /** Returns the number of the next increment. One that was {@linkplain #send sent} early is not applied twice. */
    long nextIncrement() {
        return increments + 1;
    }

    /** Increments every counter through {@code client}, repeating the requests until all are acknowledged. */
    void increment(ClusterNode client) {
        increment(client, Cluster.PATIENCE);
    }

    /** Like {@link #increment(ClusterNode)}, but starts no further attempt after {@code patience}. */
    void increment(ClusterNode client, Duration patience) {
        long expected = ++increments;
        AtomicReference<List<Long>> totals = new AtomicReference<>();
        cluster.await("every counter accepts increment " + expected, patience, () -> {
            totals.set(incrementAll(client, ids(), expected));
            return true;
        });
        assertThat(totals.get()).hasSize(count).containsOnly(expected);
    }

    private static List<Long> incrementAll(ClusterNode client, List<String> ids, long number) {
        return client.call(node -> ids.stream().map(id -> send(node, id, number)).toList().stream()
                .map(CompletableFuture::join)
                .toList());
    }

    /** Sends the increment with this number to one counter. Runs in a node's JVM. */
    static CompletableFuture<Long> send(Node node, String id, long number) {
        return node.entity(Counter.class, id)
                .once("increment-" + number)
                .ask(new Counter.Add(1), TIMEOUT)
                .toCompletableFuture();
    }
}
