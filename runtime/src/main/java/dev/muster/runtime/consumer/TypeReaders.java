package dev.muster.runtime.consumer;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.muster.entityapi.protocol.DeletionHold;
import dev.muster.runtime.consumer.ShareInspector.Finding;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** Checks a deletion of events against all consumers of an entity type (ADR 95). Thread safe. */
final class TypeReaders implements DeletionHold.Readers {
    private final ConsumerHost host;
    private final List<AttachedConsumer<?>> consumers;
    private final Map<ShareId, ShareInspector> inspectors = new ConcurrentHashMap<>();

    TypeReaders(ConsumerHost host, List<AttachedConsumer<?>> consumers) {
        this.host = host;
        this.consumers = List.copyOf(consumers);
    }

    @Override
    public Instant instant() {
        return host.platform().now();
    }

    @Override
    public CompletableFuture<Optional<String>> findReasonToKeep(String entityId, long toSequenceNr) {
        CompletableFuture<Optional<String>> reason = completedFuture(Optional.empty());
        if (host.mayHaveHeldShares()) {
            for (AttachedConsumer<?> consumer : consumers) {
                reason = reason.thenCombine(
                        check(consumer, consumer.typeName() + "|" + entityId, toSequenceNr),
                        (first, second) -> first.or(() -> second));
            }
        }
        return reason;
    }

    private CompletableFuture<Optional<String>> check(AttachedConsumer<?> consumer, String persistenceId, long toNr) {
        String subject = "the consumer [" + consumer.name() + "] ";
        return inspect(consumer, ShareLayout.STRIPES.shareOf(persistenceId))
                .thenCompose(finding -> finding.isStriped() || finding.needs(persistenceId, toNr)
                        ? completedFuture(finding)
                        : inspect(consumer, ShareLayout.RANGES.shareOf(persistenceId)))
                .thenApply(finding -> finding.needs(persistenceId, toNr)
                        ? Optional.of(subject + "was stalled by a release before it could read the events, and "
                                + describe(finding.report()))
                        : Optional.empty());
    }

    /** Omits the share's failure, which names other entities, because the text also reaches callers. */
    private static String describe(ConsumerShare.StatusReport report) {
        return report.isPaused()
                ? "is paused"
                : report.failure().isPresent() ? "is still stalled; see muster ctl consumers" : "is catching up";
    }

    private CompletableFuture<Finding> inspect(AttachedConsumer<?> consumer, int share) {
        return inspectors
                .computeIfAbsent(new ShareId(consumer.key(), share), id -> new ShareInspector(consumer, id))
                .inspect();
    }
}
