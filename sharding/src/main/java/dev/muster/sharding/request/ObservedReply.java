package dev.muster.sharding.request;

import dev.muster.sharding.observation.Activity;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The reply that a caller waits for. If the ask is observed, that ends first, and what the caller has attached goes on in the caller's trace. */
class ObservedReply<R> extends CompletableFuture<R> {
    private final @Nullable Activity activity;

    ObservedReply(@Nullable Activity activity) {
        this.activity = activity;
    }

    /** The reply has come in so many bytes. */
    final void hasBytes(int bytes) {
        if (activity != null) {
            activity.hasBytes(bytes);
        }
    }

    @Override
    public final boolean complete(R reply) {
        if (activity == null) {
            return super.complete(reply);
        }
        activity.end(null);
        return activity.afterwards(() -> super.complete(reply));
    }

    @Override
    public final boolean completeExceptionally(Throwable failure) {
        if (activity == null) {
            return super.completeExceptionally(failure);
        }
        activity.end(failure);
        return activity.afterwards(() -> super.completeExceptionally(failure));
    }

    @Override
    public final boolean cancel(boolean mayInterrupt) {
        if (activity != null) {
            activity.end(new CancellationException());
        }
        return super.cancel(mayInterrupt);
    }
}
