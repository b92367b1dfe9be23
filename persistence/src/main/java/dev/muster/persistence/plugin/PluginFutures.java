package dev.muster.persistence.plugin;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import scala.concurrent.Future;
import scala.concurrent.Promise;

/**
 * Helpers for unwrapping the failures of futures and for converting futures to the Scala type that Pekko's plugin API
 * uses.
 */
public final class PluginFutures {
    private PluginFutures() {}

    /** Returns the cause of a {@link CompletionException}, or any other failure as it is. */
    public static Throwable unwrap(Throwable failure) {
        Throwable cause = failure.getCause();
        return failure instanceof CompletionException && cause != null ? cause : failure;
    }

    /** Converts to a Scala future, unwrapping any failure. */
    @SuppressWarnings("FutureReturnValueIgnored") // The promise carries the outcome.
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

    /** Converts to a Scala future that discards the value. */
    public static Future<@Nullable Void> toScalaVoid(CompletableFuture<?> future) {
        return toScala(future.<@Nullable Void>thenApply(outcome -> null));
    }
}
