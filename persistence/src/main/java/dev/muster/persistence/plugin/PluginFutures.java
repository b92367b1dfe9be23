package dev.muster.persistence.plugin;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import scala.concurrent.Future;
import scala.concurrent.Promise;

/** What futures make of failures, and how they are handed to Pekko. */
public final class PluginFutures {
    private PluginFutures() {}

    /** The failure itself, not the {@link CompletionException} that stages wrap it in. */
    public static Throwable unwrap(Throwable failure) {
        Throwable cause = failure.getCause();
        return failure instanceof CompletionException && cause != null ? cause : failure;
    }

    /** The same outcome as a Scala future, which fails with the {@link #unwrap}. */
    @SuppressWarnings("FutureReturnValueIgnored") // the promise carries the outcome
    public static <T extends @Nullable Object> Future<T> toScala(CompletableFuture<T> future) {
        Promise<T> promise = Promise.apply();
        future.whenComplete((value, failure) -> {
            if (failure == null) {
                promise.success(value);
            } else {
                promise.failure(unwrap(failure));
            }
        });
        return promise.future();
    }

    /** The same without a value. */
    public static Future<@Nullable Void> toScalaVoid(CompletableFuture<?> future) {
        return toScala(future.<@Nullable Void>thenApply(outcome -> null));
    }
}
