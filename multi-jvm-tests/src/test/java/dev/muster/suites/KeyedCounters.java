package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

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

    /** Increments every counter through {@code client}, repeating the requests until all are acknowledged. */
    void increment(ClusterNode client) {
        long expected = ++increments;
        AtomicReference<List<Long>> totals = new AtomicReference<>();
        cluster.await("every counter accepts increment " + expected, Cluster.PATIENCE, () -> {
            totals.set(incrementAll(client, count, expected));
            return true;
        });
        assertThat(totals.get()).hasSize(count).containsOnly(expected);
    }

    private static List<Long> incrementAll(ClusterNode client, int count, long number) {
        return client.call(node -> IntStream.range(0, count)
                .mapToObj(id -> node.entity(Counter.class, "c" + id)
                        .once("increment-" + number)
                        .ask(new Counter.Add(1), TIMEOUT)
                        .toCompletableFuture())
                .toList()
                .stream()
                .map(CompletableFuture::join)
                .toList());
    }
}
