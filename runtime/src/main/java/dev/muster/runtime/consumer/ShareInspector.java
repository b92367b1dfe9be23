package dev.muster.runtime.consumer;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.runtime.consumer.ConsumerShare.Position;
import dev.muster.runtime.consumer.ConsumerShare.StatusReport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Finds out which events must be kept for one share, on whichever node it runs. The deletions that arrive during one
 * inspection share the next, so the load on the share and the store does not grow with their number. Thread safe.
 */
final class ShareInspector {
    private static final Duration REPORT_TIMEOUT = Duration.ofMillis(500);

    private final AttachedConsumer<?> consumer;
    private final ShareId shareId;

    /** Null unless the share is held. */
    private volatile @Nullable BacklogScanner scanner;

    @GuardedBy("this")
    private boolean isRunning;

    @GuardedBy("this")
    private @Nullable CompletableFuture<Finding> next;

    /** A share's report, and its unread events if it is held. */
    record Finding(StatusReport report, Optional<UnreadEvents> unread) {
        boolean isStriped() {
            return report.position()
                    .filter(at -> at.layouts().equals(List.of(ShareLayout.STRIPES)))
                    .isPresent();
        }

        /** The event in progress counts as read, because its handler may be waiting for this very erasure. */
        boolean needs(String persistenceId, long toSequenceNr) {
            long startedNr = report.position()
                    .flatMap(Position::started)
                    .filter(event -> persistenceId.equals(event.entityType() + "|" + event.entityId()))
                    .map(EventRef::sequenceNr)
                    .orElse(0L);
            return report.isHeld()
                    && unread.map(events -> events.mayInclude(persistenceId, startedNr, toSequenceNr))
                            .orElse(true);
        }
    }

    ShareInspector(AttachedConsumer<?> consumer, ShareId shareId) {
        this.consumer = consumer;
        this.shareId = shareId;
    }

    /** Returns the result of an inspection that starts after this call. */
    CompletableFuture<Finding> inspect() {
        CompletableFuture<Finding> result;
        synchronized (this) {
            result = next == null ? new CompletableFuture<>() : next;
            next = result;
            if (isRunning) {
                return result;
            }
            isRunning = true;
        }
        runNext();
        return result;
    }

    private synchronized @Nullable CompletableFuture<Finding> takeNext() {
        CompletableFuture<Finding> taken = next;
        next = null;
        isRunning = taken != null;
        return taken;
    }

    private void runNext() {
        CompletableFuture<Finding> result = takeNext();
        if (result == null) {
            return;
        }
        CompletableFuture<?> unused = CompletableFuture.completedFuture(shareId.entityId())
                .thenCompose(id -> consumer.host()
                        .entity(ConsumerShare.class, id)
                        .ask(new ConsumerShare.GetReport(), REPORT_TIMEOUT))
                .exceptionallyAsync(unavailable -> readStoredReport(), consumer.executor())
                .thenCompose(this::scanIfHeld)
                .whenComplete((finding, failure) -> {
                    if (failure == null) {
                        result.complete(finding);
                    } else {
                        result.completeExceptionally(failure);
                    }
                    runNext();
                });
    }

    /** A share cannot be asked during its failover, or by a node that is stopping. */
    private StatusReport readStoredReport() {
        ConsumerShare.OffsetState stored = consumer.host().readState(shareId);
        boolean isHeld = stored.isHeld() || consumer.host().mayInheritStall(consumer.typeName());
        return new StatusReport(
                stored.isPaused(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                List.of(),
                Optional.of(stored.withHeld(isHeld).toPosition()));
    }

    private CompletableFuture<Finding> scanIfHeld(StatusReport report) {
        if (!report.isHeld()) {
            scanner = null;
            return CompletableFuture.completedFuture(new Finding(report, Optional.empty()));
        }
        BacklogScanner known = scanner;
        BacklogScanner current = known == null ? new BacklogScanner(consumer, shareId.index()) : known;
        scanner = current;
        return current.scan(report.position().orElseThrow())
                .thenApply(unread -> new Finding(report, Optional.of(unread)));
    }
}
