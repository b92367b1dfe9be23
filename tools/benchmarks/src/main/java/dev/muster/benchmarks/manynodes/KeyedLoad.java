package dev.muster.benchmarks.manynodes;

import dev.muster.benchmarks.process.NamedValues;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Increments entities through random nodes and keeps the {@link Ledger} of the replies. A failed ask is repeated with
 * the same idempotency key until it succeeds. Thread safe.
 */
final class KeyedLoad {
    private static final long RETRY_DELAY_MILLIS = 500;

    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final Ledger ledger = new Ledger();
    private final NodeGroup<MusterNode> nodes;
    private final int entities;
    private final Poller poller;
    private final Map<String, Integer> failuresByType = new TreeMap<>();
    private long sent;
    private long acknowledged;
    private long audited;
    private long slowestNanos;

    private record Ask(int entity, String key, long firstSentNanos) {}

    KeyedLoad(NodeGroup<MusterNode> nodes, int entities, Poller poller) {
        this.nodes = nodes;
        this.entities = entities;
        this.poller = poller;
    }

    void incrementAnyEntity() {
        increment(ThreadLocalRandom.current().nextInt(entities));
    }

    void incrementAllEntities() {
        IntStream.range(0, entities).forEach(this::increment);
    }

    /**
     * Waits for all replies and checks the whole ledger. The other results cover the asks since the previous audit. No
     * increment may begin during the call.
     */
    NamedValues audit() throws InterruptedException {
        poller.await(() -> unacknowledged() == 0, this::describeUnacknowledged);
        return takeResults(nodes.readEntities(entities));
    }

    private synchronized void increment(int entity) {
        Ask ask = new Ask(entity, "key-" + sent++, System.nanoTime());
        thread.execute(() -> send(ask));
    }

    private void send(Ask ask) {
        try {
            nodes.withAnyNode(node -> node.increment(ask.entity(), ask.key())
                    .whenCompleteAsync(
                            (total, failure) -> {
                                if (failure == null) {
                                    onReply(ask, total);
                                } else {
                                    onFailure(ask, failure);
                                }
                            },
                            thread));
        } catch (RuntimeException rejected) {
            onFailure(ask, rejected);
        }
    }

    private synchronized void onReply(Ask ask, long total) {
        ledger.recordReply(ask.entity(), total);
        acknowledged++;
        slowestNanos = Math.max(slowestNanos, System.nanoTime() - ask.firstSentNanos());
    }

    private synchronized void onFailure(Ask ask, Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        failuresByType.merge(cause.getClass().getSimpleName(), 1, Integer::sum);
        Future<?> unused = thread.schedule(() -> send(ask), RETRY_DELAY_MILLIS, TimeUnit.MILLISECONDS);
    }

    private synchronized long unacknowledged() {
        return sent - acknowledged;
    }

    private synchronized String describeUnacknowledged() {
        return unacknowledged() + " keyed asks have no reply, after the failures " + failuresByType;
    }

    private synchronized NamedValues takeResults(Map<Integer, Long> totals) {
        NamedValues results = NamedValues.empty()
                .with("asks", sent - audited)
                .with(
                        "failures",
                        failuresByType.values().stream()
                                .mapToInt(Integer::intValue)
                                .sum())
                .with("failureTypes", failuresByType.toString().replace(" ", ""))
                .with("slowest", slowestNanos / 1e9)
                .with("wrong", ledger.findWrongEntities(totals).size());
        audited = sent;
        slowestNanos = 0;
        failuresByType.clear();
        return results;
    }
}
