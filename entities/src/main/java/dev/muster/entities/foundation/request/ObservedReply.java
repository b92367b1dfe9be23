package dev.muster.entities.foundation.request;

import dev.muster.entities.foundation.observation.ObservedActivity;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.membership.threads.ContextualFuture;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The future of an ask's reply. If the ask is instrumented, completing the future first ends its span and timer, and
 * then runs the caller's callbacks in the caller's trace context.
 */
public abstract class ObservedReply<R> extends ContextualFuture<R> {
    private final @Nullable ObservedActivity activity;

    /** Written before the future completes. */
    private int replyBytes;

    ObservedReply(@Nullable ObservedActivity activity) {
        this.activity = activity;
    }

    /** Returns the encoded size of the reply, or 0 if there is none yet or it was too small to be encoded. */
    public final int replyBytes() {
        return replyBytes;
    }

    final void setReplyBytes(int bytes) {
        replyBytes = bytes;
    }

    final void recordReplySize(int bytes) {
        replyBytes = bytes;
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

    abstract Platform platform();

    @Override
    public final <U> CompletableFuture<U> newIncompleteFuture() {
        return platform().newFuture();
    }
}
