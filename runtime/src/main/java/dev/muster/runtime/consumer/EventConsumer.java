package dev.muster.runtime.consumer;

import dev.muster.membership.threads.ContextualFuture;
import dev.muster.runtime.consumer.ConsumerShare.StatusReport;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestRejected;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Pauses, resumes, resets and monitors one consumer across the whole cluster, and skips events that it cannot handle.
 * Get it from {@code Node.consumer(name)} on any node. Pauses, resets and skips are stored, so they survive restarts.
 * Thread safe; no method blocks.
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
    /** A share that is unreachable delays a skip in another share by this long, but does not prevent it. */
    private static final Duration SKIP_LOOKUP_TIMEOUT = Duration.ofSeconds(10);

    private final AttachedConsumer<?> consumer;

    EventConsumer(AttachedConsumer<?> consumer) {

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
     * consumer's messages again and treat them as new. Messages that {@code checkRequests} is refusing are discarded,
     * because the replay replaces them.
     *
     * @return a stage that completes when no event is in progress and every message of the previous run has been
     *     handled. It fails like {@link #pause}, or with {@link IllegalStateException} if a receiver handles none of
     *     its messages for 30 seconds. After a failure, call this method again before you resume or delete output
     */
    public CompletionStage<Void> reset() {
        return pause().thenCompose(paused -> awaitMessagesDelivered()).thenCompose(delivered -> rewind());
    }

    private CompletionStage<Void> rewind() {
        return consumer.target().endRun(consumer.key()).thenCompose(forgotten -> resetAllShares());
    }

    private CompletionStage<Void> awaitMessagesDelivered() {
        if (!consumer.sendsMessages()) {
            return CompletableFuture.completedFuture(null);
        }

        return CompletableFuture.runAsync(
                () -> consumer.host()
                        .awaitMessagesDelivered(
                                consumer.key(),
                                consumer.handlesErasures(),
                                () -> rewind().toCompletableFuture().join()),
                consumer.executor());
    }

    /**
     * Resets all shares and gives them one run number, above the highest that any of them had. A reset can change the
     * {@link ShareLayout}, which moves entities to other shares, and an entity's forwarder ignores runs below the last
     * one it has seen. The shares' numbers can differ if an earlier reset reached only some of them.
     */
    private CompletionStage<Void> resetAllShares() {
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
        CompletionStage<SortedMap<Integer, StatusReport>> reports = queryReports();
        return ConsumerOverview.query(consumer, reports).thenCombine(reports, (overview, byShare) -> {
            SortedMap<Integer, String> failures = new TreeMap<>();
            overview.stalled().forEach(stall -> failures.put(stall.share(), stall.reason()));
            byShare.forEach((share, report) -> report.failure().ifPresent(text -> failures.put(share, text)));
            return new ConsumerStatus(overview.isPaused(), overview.lag(), failures);
        });
    }

    /**
     * Queries all shares, and returns the details of those that are stalled, including the event that they are stalled
     * at.
     *
     * @return a stage with the stalled shares, ordered by number. It fails like {@link #status}
     */
    public CompletionStage<List<StalledShare>> stalledShares() {
        return ConsumerOverview.query(consumer, queryReports()).thenApply(ConsumerOverview::stalled);
    }

    /**
     * Returns the stored records of {@linkplain #skip skipped} events. Each of the 16 shares keeps its last 20, also
     * across a {@link #reset}.
     *
     * @return a stage with the records, newest first. It fails like {@link #status}
     */
    public CompletionStage<List<SkippedEvent>> skippedEvents() {
        return queryReports()
                .thenApply(
                        reports -> ConsumerOverview.combine(consumer, reports).skipped());
    }

    /**
     * Skips one event at which the consumer is {@linkplain #stalledShares stalled}, so that the events behind it are
     * handled. Only the named event is skipped, and only if it is failing or hanging now, so it is safe to repeat the
     * call. The skip is stored, logged as a warning and counted, and it survives restarts and shard moves. A paused
     * consumer stays paused. After a {@link #reset}, the consumer receives the event again.
     *
     * <p>An {@link EntityErasure} is skipped in the same way, which leaves the erased data in the consumer's output.
     *
     * <p>An attempt that is in progress is interrupted, but may still take effect.
     *
     * @param entityId the id of the event's entity, without the type
     * @param sequenceNr the event's sequence number
     * @return a stage that completes once the skip is stored: with true, or with false if the event had already been
     *     skipped. It fails with {@link IllegalStateException} if the consumer is not stalled at this event.
     *     After any other failure, such as {@link dev.muster.sharding.AskTimeout},
     *     the outcome is unknown; call this method again
     */
    public CompletionStage<Boolean> skip(String entityId, long sequenceNr) {
        String key = EventRef.keyOf(consumer.typeName(), Objects.requireNonNull(entityId, "entityId"), sequenceNr);
        return ContextualFuture.following(consumer.collectAvailableReports(SKIP_LOOKUP_TIMEOUT))
                .thenCompose(reports -> consumer.host()
                        .entity(
                                ConsumerShare.class,
                                findShareOfEvent(key, reports).entityId())
                        .ask(new ConsumerShare.Skip(key)))
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        ConsumerFailures.unwrap(failure) instanceof RequestRejected rejected
                                ? skipRefused(String.valueOf(rejected.getMessage()))
                                : failure));
    }

    /**
     * Finds the share that is stalled at an event or, failing that, the one that skipped it last. The share checks the
     * event again, because the reports may be out of date.
     */
    private ShareId findShareOfEvent(String key, SortedMap<Integer, StatusReport> reports) {
        ConsumerOverview overview = ConsumerOverview.combine(consumer, reports);
        List<String> failingKeys = new ArrayList<>();
        for (StalledShare stalled : overview.stalled()) {
            stalled.event().map(EventRef::key).ifPresent(failingKeys::add);
            if (failingKeys.contains(key)) {
                return new ShareId(consumer.key(), stalled.share());
            }
        }
        for (SkippedEvent skipped : overview.skipped()) {
            for (Map.Entry<Integer, StatusReport> report : reports.entrySet()) {
                if (skipped.event().key().equals(key)
                        && report.getValue().skips().stream()
                                .anyMatch(skip -> skip.skipped().equals(skipped))) {
                    return new ShareId(consumer.key(), report.getKey());
                }
            }
        }
        throw skipRefused("the event [" + key + "] is not failing"
                + (overview.missingShares().isEmpty()
                        ? ""
                        : ", unless it is in one of the shares " + overview.missingShares() + ", which did not answer")
                + (failingKeys.isEmpty() ? "" : "; the failing events are " + failingKeys));
    }

    private IllegalStateException skipRefused(String reason) {
        return new IllegalStateException("the consumer [" + consumer.name() + "] skipped nothing: " + reason);
    }

    private CompletionStage<SortedMap<Integer, StatusReport>> queryReports() {
        return askAllShares(new ConsumerShare.GetReport()).thenApply(EventConsumer::byShare);
    }

    private static SortedMap<Integer, StatusReport> byShare(List<StatusReport> reports) {
        SortedMap<Integer, StatusReport> byShare = new TreeMap<>();
        reports.forEach(report -> byShare.put(byShare.size(), report));
        return byShare;
    }

    private CompletionStage<Void> sendToAllShares(Request<ConsumerShare, Void> request) {
        return askAllShares(request).thenAccept(all -> {});
    }

    /** Sends a request to all shares and returns their replies, ordered by share number. */
    private <R> CompletionStage<List<R>> askAllShares(Request<ConsumerShare, R> request) {
        CompletionStage<List<R>> all = ContextualFuture.completed(new ArrayList<>());
        for (ShareId shareId : consumer.shareIds()) {
            CompletionStage<R> reply = consumer.host()
                    .entity(ConsumerShare.class, shareId.entityId())
                    .ask(request);
            all = all.thenCombine(reply, (replies, next) -> {
                replies.add(next);
                return replies;
            });
        }
        return all;
    }
}
