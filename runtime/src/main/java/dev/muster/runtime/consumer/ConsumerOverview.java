package dev.muster.runtime.consumer;

import dev.muster.runtime.consumer.ConsumerShare.StatusReport;
import dev.muster.sharding.bridge.OverdueMessages;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.BinaryOperator;
import java.util.stream.IntStream;

/**
 * The combined reports of the shares of one consumer.
 *
 * @param isPaused whether any share is paused
 * @param stalled the stalled shares, ordered by number
 * @param skipped the recorded skips, newest first
 * @param missingShares the numbers of the shares that did not reply, and that the other components therefore omit
 */
public record ConsumerOverview(
        String name,
        String entityType,
        boolean isPaused,
        Duration lag,
        List<StalledShare> stalled,
        List<SkippedEvent> skipped,
        List<Integer> missingShares) {
    /** Like {@link #combine}, but a share also counts as stalled while a check refuses one of its messages. */
    static CompletionStage<ConsumerOverview> query(
            AttachedConsumer<?> consumer, CompletionStage<SortedMap<Integer, StatusReport>> reports) {
        if (!consumer.sendsMessages()) {
            return reports.thenApply(all -> combine(consumer, all));
        }
        return reports.thenCombine(
                consumer.host().findRefusedMessages(consumer.key(), consumer.executor()),
                (all, refused) -> combine(consumer, all).withRefused(refused, consumer.key(), layoutOf(all)));
    }

    private static ShareLayout layoutOf(SortedMap<Integer, StatusReport> reports) {
        return reports.values().stream()
                .flatMap(report -> report.position().stream())
                .filter(position -> position.layouts().size() == 1)
                .map(position -> position.layouts().get(0))
                .findFirst()
                .orElse(ShareLayout.STRIPES);
    }

    private ConsumerOverview withRefused(List<OverdueMessages.Row> refused, String consumerKey, ShareLayout layout) {
        SortedMap<Integer, StalledShare> byShare = new TreeMap<>();
        stalled.forEach(stall -> byShare.put(stall.share(), stall));
        for (OverdueMessages.Row message : refused) {
            String source = message.id().substring(consumerKey.length() + 1);
            String reason = "the message [" + message.request() + "] for [" + source + "] to " + message.receiverType()
                    + " [" + message.receiverId() + "] is being retried (see muster ctl messages): "
                    + message.lastFailure();
            byShare.computeIfAbsent(
                    layout.shareOf(source),
                    share -> new StalledShare(
                            name, share, Optional.empty(), Instant.parse(message.since()), message.attempts(), reason));
        }
        return new ConsumerOverview(
                name, entityType, isPaused, lag, List.copyOf(byShare.values()), skipped, missingShares);
    }

    static ConsumerOverview combine(AttachedConsumer<?> consumer, SortedMap<Integer, StatusReport> reports) {
        Instant now = consumer.host().platform().now();
        return new ConsumerOverview(
                consumer.name(),
                consumer.typeName(),
                reports.values().stream().anyMatch(StatusReport::isPaused),
                reports.values().stream()
                        .map(report -> report.lagAt(now))
                        .reduce(consumer.host().eventLogStalledFor(), BinaryOperator.maxBy(Comparator.naturalOrder())),
                reports.entrySet().stream()
                        .flatMap(entry -> entry.getValue().toStalledShare(consumer.name(), entry.getKey()).stream())
                        .toList(),
                reports.values().stream()
                        .flatMap(report -> report.skips().stream())
                        .map(ConsumerShare.StoredSkip::skipped)
                        .sorted(Comparator.comparing(SkippedEvent::skippedAt).reversed())
                        .toList(),
                IntStream.range(0, ShareId.SHARE_COUNT)
                        .filter(share -> !reports.containsKey(share))
                        .boxed()
                        .toList());
    }
}
