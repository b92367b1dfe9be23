package dev.muster.persistence.plugin;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import scala.concurrent.Future;
import scala.concurrent.Promise;

/** What futures make of failures, and how they are handed to Pekko. */
public final class Stages {
    private Stages() {}

    /** The failure itself, not the {@link CompletionException} that stages wrap it in. */
    public static Throwable cause(Throwable failure) {
        Throwable cause = failure.getCause();
        return failure instanceof CompletionException && cause != null ? cause : failure;
    }

    /** The same outcome as a Scala future, which fails with the {@link #cause}. */
    @SuppressWarnings("FutureReturnValueIgnored") // the promise carries the outcome
    public static <T extends @Nullable Object> Future<T> forPekko(CompletableFuture<T> future) {
        Promise<T> promise = Promise.apply();
        future.whenComplete((value, failure) -> {
            if (failure == null) {
                promise.success(value);
            } else {
                promise.failure(cause(failure));
            }
        });
        return promise.future();
    }

    /** The same without a value. */
    public static Future<@Nullable Void> doneForPekko(CompletableFuture<?> future) {
        return forPekko(future.<@Nullable Void>thenApply(outcome -> null));
    }
}
