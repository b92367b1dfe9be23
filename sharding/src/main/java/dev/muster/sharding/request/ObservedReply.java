package dev.muster.sharding.request;

import dev.muster.sharding.observation.ObservedActivity;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The reply that a caller waits for. If the ask is observed, that ends first, and what the caller has attached goes on in the caller's trace. */
class ObservedReply<R> extends CompletableFuture<R> {
    private final @Nullable ObservedActivity activity;

    ObservedReply(@Nullable ObservedActivity activity) {
        this.activity = activity;
    }

    /** The reply has come in so many bytes. */
    final void recordReplySize(int bytes) {
        if (activity != null) {
            activity.setSizeBytes(bytes);
        }
    }

    @Override
    public final boolean complete(R reply) {
        if (activity == null) {
            return super.complete(reply);
        }
        activity.end(null);
        return activity.runInParentSpan(() -> super.complete(reply));
    }

    @Override
    public final boolean completeExceptionally(Throwable failure) {
        if (activity == null) {
            return super.completeExceptionally(failure);
        }
        activity.end(failure);
        return activity.runInParentSpan(() -> super.completeExceptionally(failure));
    }

    @Override
    public final boolean cancel(boolean mayInterrupt) {
        if (activity != null) {
            activity.end(new CancellationException());
        }
        return super.cancel(mayInterrupt);
    }
}
