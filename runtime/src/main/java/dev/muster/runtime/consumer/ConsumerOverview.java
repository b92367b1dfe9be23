package dev.muster.runtime.consumer;

import dev.muster.runtime.consumer.ConsumerShare.StatusReport;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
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
                        .flatMap(
                                entry -> entry.getValue().toStalledShare(consumer.name(), entry.getKey(), now).stream())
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
