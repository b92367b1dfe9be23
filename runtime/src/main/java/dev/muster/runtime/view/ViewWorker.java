package dev.muster.runtime.view;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.retry.Backoff;
import dev.muster.persistence.view.ChangeLog;
import dev.muster.persistence.view.ViewStore.Table;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Runs a {@link TableFiller} while a view is assigned to this node, and replaces it after a failure. A table whose
 * changes are incomplete is retired, so that the next attempt builds a new one. Thread safe.
 */
final class ViewWorker {
    private static final Logger LOG = OneLineLogger.of(ViewWorker.class);
    private static final Backoff BACKOFF = Backoff.between(Duration.ofMillis(100), Duration.ofSeconds(10));

    /** A filler that has run for this long has recovered, even if it had nothing to write. */
    private static final long RECOVERY_NANOS = Duration.ofSeconds(5).toNanos();

    private final LocalView<?> view;
    private final ViewHost host;

    @GuardedBy("this")
    private @Nullable TableFiller filler;

    @GuardedBy("this")
    private boolean isStopped;

    @GuardedBy("this")
    private boolean hasBeenSuperseded;

    @GuardedBy("this")
    private int consecutiveFailures;

    @GuardedBy("this")
    private String lastFailure = "";

    @GuardedBy("this")
    private long behindSinceMillis = Long.MAX_VALUE;

    @GuardedBy("this")
    private long fillerStartNanos;

    @GuardedBy("this")
    private long fillerStartStep;

    ViewWorker(LocalView<?> view) {
        this.view = view;
        this.host = view.host();
    }

    synchronized void start() {
        if (!isStopped) {
            CompletableFuture<?> unused = completedFuture(true)
                    .thenCompose(now -> host.store().open(view.tableName().text()))
                    .thenComposeAsync(this::fillOrRetire, host.executor())
                    .whenCompleteAsync((stopped, failure) -> onEnded(failure), host.executor());
        }
    }

    synchronized void stop() {
        isStopped = true;
        if (filler != null) {
            filler.stop();
        }
    }

    synchronized Optional<TableFiller> filler() {
        return Optional.ofNullable(filler);
    }

    /** Returns for how long a change may have been waiting. */
    synchronized Duration lag() {
        clearFailureIfRecovered();
        long oldestMillis = Math.min(behindSinceMillis, filler == null ? Long.MAX_VALUE : filler.oldestChangeMillis());
        return Duration.ofMillis(Math.max(0, host.platform().currentTimeMillis() - oldestMillis));
    }

    /** Returns why the worker has been making no progress, if it has. */
    synchronized Optional<String> failure() {
        clearFailureIfRecovered();
        return lastFailure.isEmpty() ? Optional.empty() : Optional.of(lastFailure);
    }

    /** Returns whether another worker has ever committed while this one was running. */
    synchronized boolean hasBeenSuperseded() {
        return hasBeenSuperseded;
    }

    private CompletableFuture<?> fillOrRetire(Table table) {
        return begin(table)
                .thenComposeAsync(this::fill, host.executor())
                .exceptionallyComposeAsync(
                        failure -> {
                            if (!(Failures.unwrap(failure) instanceof ChangeLog.InvalidOffsetException invalid)) {
                                return CompletableFuture.failedFuture(failure);
                            }
                            LOG.warn(
                                    "Rebuilding the view [{}]: {}",
                                    view.tableName().view(),
                                    invalid.getMessage());
                            return host.store()
                                    .retire(table.id())
                                    .thenCompose(retired -> CompletableFuture.failedFuture(failure));
                        },
                        host.executor());
    }

    /** Stores the offset of a new table before any id is listed. */
    private CompletableFuture<Table> begin(Table table) {
        if (FillPosition.of(table.progress()).isPresent()) {
            return completedFuture(table);
        }
        return host.changeLog()
                .begin(view.tableName().entityType(), view.idSource())
                .thenCompose(offset -> host.store()
                        .commit(
                                table.id(),
                                table.step(),
                                FillPosition.beginAt(offset)
                                        .withCodes(view.memberCodes())
                                        .toProgress(List.of()),
                                List.of(),
                                List.of(),
                                List.of()))
                .thenApply(begun -> begun.orElseThrow(TableFiller.SupersededException::new));
    }

    private synchronized CompletableFuture<Void> fill(Table table) {
        if (isStopped) {
            return completedFuture(null);
        }
        TableFiller started =
                new TableFiller(view, table, FillPosition.of(table.progress()).orElseThrow());
        filler = started;
        fillerStartNanos = host.platform().nanoTime();
        fillerStartStep = table.step();
        CompletableFuture<Void> ended = started.start();
        if (hasBeenSuperseded) {
            started.commitIfIdleFor(Duration.ZERO); // A busy rival would always commit before the first load ends.
        }
        return ended;
    }

    private synchronized void onEnded(@Nullable Throwable failure) {
        if (isStopped || failure == null) {
            return;
        }
        long nowMillis = host.platform().currentTimeMillis();
        clearFailureIfRecovered();
        if (filler != null) {
            behindSinceMillis = Math.min(behindSinceMillis, filler.oldestChangeMillis());
        }
        filler = null;
        behindSinceMillis = Math.min(behindSinceMillis, nowMillis);
        Throwable cause = Failures.unwrap(failure);
        String reason = Failures.describe(cause);
        hasBeenSuperseded |= cause instanceof TableFiller.SupersededException;
        boolean isExpected =
                cause instanceof TableFiller.SupersededException || cause instanceof ChangeLog.InvalidOffsetException;
        if (!isExpected && !reason.equals(lastFailure)) {
            LOG.warn(
                    "Failed to update the view [{}], and will retry: [{}]",
                    view.tableName().view(),
                    reason);
        }
        lastFailure = reason;
        Backoff backoff = isExpected ? BACKOFF : BACKOFF.forStore();
        consecutiveFailures = backoff.countFailure(consecutiveFailures);
        host.schedule(backoff.delay(consecutiveFailures), this::start);
    }

    @GuardedBy("this")
    private void clearFailureIfRecovered() {
        if (filler != null
                && (filler.table().step() > fillerStartStep
                        || (host.platform().nanoTime() - fillerStartNanos >= RECOVERY_NANOS && filler.isIdle()))) {
            consecutiveFailures = 0;
            lastFailure = "";
            behindSinceMillis = Long.MAX_VALUE;
        }
    }
}
