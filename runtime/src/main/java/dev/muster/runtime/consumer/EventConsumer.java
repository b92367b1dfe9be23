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
 * Controls one consumer throughout the cluster, from any node. A pause or a reset is stored and survives restarts.
 * Thread safe.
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
     * Pauses the consumer until {@link #resume}. Each share finishes the event in progress and starts no other.
     * Messages that the consumer has already sent to entities are still delivered.
     *
     * @return completes when no event is in progress. It fails with {@link dev.muster.sharding.AskTimeout} if that
     *     takes more than 30 seconds; the consumer stays paused, and you can call this again to keep waiting
     */
    public CompletionStage<Void> pause() {
        return sendToAllShares(new ConsumerShare.Pause())
                .thenCompose(paused -> sendToAllShares(new ConsumerShare.Rest()));
    }

    /** Continues after {@link #pause} or {@link #reset}. */
    public CompletionStage<Void> resume() {
        return sendToAllShares(new ConsumerShare.Resume());
    }

    /**
     * Pauses the consumer and sets its offsets back to the start, so that after {@link #resume} it handles every stored
     * event again. Its output stays, so delete that before resuming. Entities get the messages again as new ones.
     *
     * @return completes when no event is in progress and every message of the previous run has been handled. It fails
     *     like {@link #pause}, or with {@link IllegalStateException} if a receiver handles none of its messages for 30
     *     seconds. After a failure, call this again before you delete any output
     */
    public CompletionStage<Void> reset() {
        return pause().thenCompose(paused -> consumer.target().endRun(consumer.key()))
                .thenCompose(forgotten -> resetAllShares());
    }

    /**
     * A reset can change the {@link ShareLayout} and so move an entity to another share. Its forwarder ignores runs that are
     * not above the last one, so all shares continue above the highest run, even if an earlier reset reached only some.
     */
    private CompletionStage<Void> resetAllShares() {
        if (!consumer.allMembersSupportStripes()) {
            return sendToAllShares(new ConsumerShare.SetBack());
        }
        return askAllShares(new ConsumerShare.GetRun())
                .thenCompose(runs -> sendToAllShares(new ConsumerShare.StartRun(Collections.max(runs) + 1)));
    }

    /** Returns the current lag and failures of all shares. */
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

    /** The answers, in the order of the shares. */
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
