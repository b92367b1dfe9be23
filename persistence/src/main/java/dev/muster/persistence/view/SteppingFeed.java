package dev.muster.persistence.view;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.persistence.plugin.PluginFutures;
import dev.muster.persistence.view.ChangeLog.Batch;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** A feed that repeats a step until that yields a batch. Steps never overlap. Thread safe. */
public abstract class SteppingFeed implements ChangeLog.Feed {
    private final Executor executor;

    @GuardedBy("this")
    private CompletableFuture<Batch> pending = new CompletableFuture<>();

    @GuardedBy("this")
    private boolean isCanceled;

    /** The executor runs the steps and the caller's callbacks, which keeps both off the store's threads. */
    protected SteppingFeed(Executor executor) {
        this.executor = executor;
    }

    /** Reads once, or waits once for the log to grow. */
    protected abstract CompletableFuture<Optional<Batch>> step();

    protected void onCanceled() {}

    @Override
    public final CompletableFuture<Batch> next() {
        CompletableFuture<Batch> result = new CompletableFuture<>();
        synchronized (this) {
            pending = result;
            if (isCanceled) {
                result.cancel(false);
            }
        }
        stepUntilDone(result);
        return result;
    }

    @Override
    public final void cancel() {
        CompletableFuture<Batch> abandoned;
        synchronized (this) {
            isCanceled = true;
            abandoned = pending;
        }
        abandoned.cancel(false);
        onCanceled();
    }

    private void stepUntilDone(CompletableFuture<Batch> result) {
        if (result.isDone()) {
            return;
        }
        CompletableFuture<?> unused = CompletableFuture.completedFuture(true)
                .thenCompose(start -> step())
                .handleAsync(
                        (batch, failure) -> {
                            if (failure != null) {
                                return result.completeExceptionally(PluginFutures.unwrap(failure));
                            }
                            batch.ifPresentOrElse(result::complete, () -> stepUntilDone(result));
                            return true;
                        },
                        executor)
                .exceptionally(result::completeExceptionally);
    }
}
