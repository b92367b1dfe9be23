package dev.muster.runtime.consumer;

import dev.muster.runtime.Node;
import dev.muster.runtime.consumer.ConsumerShare.StatusReport;
import dev.muster.sharding.Request;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Pauses, resumes, resets and monitors one consumer across the whole cluster. Get it from {@code Node.consumer(name)}
 * on any node. Pauses and resets are stored, so they survive restarts. Thread safe; no method blocks.
 *
 * <p>To rebuild a projection:
 *
 * <pre>{@code
 * EventConsumer orders = node.consumer("orders");
 * orders.reset().toCompletableFuture().join();      // nothing of the previous run takes effect after this
 * deleteRows("orders");
 * orders.resume();                                  // rebuilds the rows
 * }</pre>
 */
public final class EventConsumer {
    private final Node node;
    private final AttachedConsumer<?> consumer;

    EventConsumer(Node node, AttachedConsumer<?> consumer) {
        this.node = node;
        this.consumer = consumer;
    }

    /**
     * Pauses the consumer until {@link #resume} is called. Each share (partition) finishes the event in progress and
     * starts no other. Messages that the consumer has already sent to entities are still delivered.
     *
     * @return a stage that completes when no event is in progress. It fails with {@link dev.muster.sharding.AskTimeout}
     *     if that takes more than 30 seconds; the consumer stays paused, and you can call this method again to keep
     *     waiting
     */
    public CompletionStage<Void> pause() {
        return sendToAllShares(new ConsumerShare.Pause())
                .thenCompose(paused -> sendToAllShares(new ConsumerShare.Rest()));
    }

    /**
     * Resumes the consumer from its stored offsets after {@link #pause} or {@link #reset}. Has no effect if the
     * consumer is not paused.
     *
     * @return a stage that completes when all shares have resumed. It fails with {@link dev.muster.sharding.AskTimeout}
     *     if a share does not reply within 30 seconds
     */
    public CompletionStage<Void> resume() {
        return sendToAllShares(new ConsumerShare.Resume());
    }

    /**
     * Pauses the consumer and rewinds its offsets to the start, so that it handles every stored event again after
     * {@link #resume}. The consumer's output is not cleared, so delete it before you resume. Entities receive the
     * consumer's messages again and treat them as new.
     *
     * @return a stage that completes when no event is in progress and every message of the previous run has been
     *     handled. It fails like {@link #pause}, or with {@link IllegalStateException} if a receiver handles none of
     *     its messages for 30 seconds. After a failure, call this method again before you delete any output
     */
    public CompletionStage<Void> reset() {
        return pause().thenCompose(paused -> awaitMessagesDelivered())
                .thenCompose(delivered -> consumer.target().endRun(consumer.key()))
                .thenCompose(forgotten -> resetAllShares());
    }

    private CompletionStage<Void> awaitMessagesDelivered() {
        if (!consumer.sendsMessages()) {
            return CompletableFuture.completedFuture(null);
        }
        DeliveryBarrier barrier = new DeliveryBarrier(node, consumer.key(), DeliveryBarrier.MAX_STALL);
        return CompletableFuture.runAsync(barrier::awaitAllDelivered, consumer.executor());
    }

    /**
     * Resets all shares and gives them one run number, above the highest that any of them had. A reset can change the
     * {@link ShareLayout}, which moves entities to other shares, and an entity's forwarder ignores runs below the last
     * one it has seen. The shares' numbers can differ if an earlier reset reached only some of them.
     */
    private CompletionStage<Void> resetAllShares() {
        if (!NodeConsumerHost.allMembersSupportStripes(node)) {
            return sendToAllShares(new ConsumerShare.SetBack());
        }
        return askAllShares(new ConsumerShare.GetRun())
                .thenCompose(runs -> sendToAllShares(new ConsumerShare.StartRun(Collections.max(runs) + 1)));
    }

    /**
     * Queries all shares for the consumer's lag, its failures and whether it is paused.
     *
     * @return a stage with the combined status. It fails with {@link dev.muster.sharding.AskTimeout} if a share does
     *     not reply within 30 seconds
     */
    public CompletionStage<ConsumerStatus> status() {
        return askAllShares(new ConsumerShare.GetReport()).thenApply(EventConsumer::combineReports);
    }

    private static ConsumerStatus combineReports(List<StatusReport> reports) {
        Instant now = Instant.now();
        Duration lag = Duration.ZERO;
        SortedMap<Integer, String> failures = new TreeMap<>();
        for (int share = 0; share < reports.size(); share++) {
            StatusReport statusReport = reports.get(share);
            lag = statusReport.lagAt(now).compareTo(lag) > 0 ? statusReport.lagAt(now) : lag;
            if (statusReport.failure().isPresent()) {
                failures.put(share, statusReport.failure().get());
            }
        }
        return new ConsumerStatus(reports.stream().anyMatch(StatusReport::isPaused), lag, failures);
    }

    private CompletionStage<Void> sendToAllShares(Request<ConsumerShare, Void> request) {
        return askAllShares(request).thenAccept(all -> {});
    }

    /** Sends a request to all shares and returns their replies, ordered by share number. */
    private <R> CompletionStage<List<R>> askAllShares(Request<ConsumerShare, R> request) {
        CompletionStage<List<R>> all = CompletableFuture.completedFuture(new ArrayList<>());
        for (ShareId shareId : consumer.shareIds()) {
            CompletionStage<R> reply =
                    node.entity(ConsumerShare.class, shareId.entityId()).ask(request);
            all = all.thenCombine(reply, (replies, next) -> {
                replies.add(next);
                return replies;
            });
        }
        return all;
    }
}
