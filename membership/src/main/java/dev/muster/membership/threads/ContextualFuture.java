package dev.muster.membership.threads;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A future whose callbacks run in the {@linkplain CurrentContext request context} in which they were attached, as do
 * those of the stages derived from it. Every stage that Muster returns to an application is one of these.
 *
 * <p>Any thread that completes a {@link CompletableFuture}, waits for it or attaches to it may run the callbacks of other
 * threads. A callback is therefore bound even if it has no context.
 *
 * <p>A plain future that depends on this one, such as that of {@code allOf}, has callbacks that cannot be bound. For
 * their sake, a thread has no context while it completes this future or waits for it.
 */
public class ContextualFuture<T> extends CompletableFuture<T> {
    /** Replaces {@link CompletableFuture#completedFuture}. */
    @SuppressWarnings("NullAway") // The value is null only for Void.
    public static <T> CompletableFuture<T> completed(@Nullable T value) {
        CompletableFuture<T> future = new ContextualFuture<>();
        future.complete(value);
        return future;
    }

    /** Replaces {@link CompletableFuture#failedFuture}. */
    public static <T> CompletableFuture<T> failed(Throwable failure) {
        CompletableFuture<T> future = new ContextualFuture<>();
        future.completeExceptionally(failure);
        return future;
    }

    /** Returns a dependent stage with the same outcome. Completing or canceling it does not affect the source. */
    public static <T> CompletionStage<T> following(CompletionStage<T> source) {
        return completed(source).thenCompose(stage -> stage);
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new ContextualFuture<>();
    }

    /** The JDK's minimal stage would not bind its callbacks. A copy protects this future just as well. */
    @Override
    public final CompletionStage<T> minimalCompletionStage() {
        return copy();
    }

    @Override
    public boolean complete(T value) {
        Object previous = CurrentContext.replace(null);
        try {
            return super.complete(value);
        } finally {
            CurrentContext.replace(previous);
        }
    }

    @Override
    public boolean completeExceptionally(Throwable failure) {
        Object previous = CurrentContext.replace(null);
        try {
            return super.completeExceptionally(failure);
        } finally {
            CurrentContext.replace(previous);
        }
    }

    @Override
    public boolean cancel(boolean mayInterrupt) {
        Object previous = CurrentContext.replace(null);
        try {
            return super.cancel(mayInterrupt);
        } finally {
            CurrentContext.replace(previous);
        }
    }

    @Override
    public T join() {
        Object previous = CurrentContext.replace(null);
        try {
            return super.join();
        } finally {
            CurrentContext.replace(previous);
        }
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        Object previous = CurrentContext.replace(null);
        try {
            return super.get();
        } finally {
            CurrentContext.replace(previous);
        }
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        Object previous = CurrentContext.replace(null);
        try {
            return super.get(timeout, unit);
        } finally {
            CurrentContext.replace(previous);
        }
    }

    @Override
    public final <U> CompletableFuture<U> thenApply(Function<? super T, ? extends U> callback) {
        return super.thenApply(bindFunction(callback));
    }

    @Override
    public final <U> CompletableFuture<U> thenApplyAsync(Function<? super T, ? extends U> callback) {
        return super.thenApplyAsync(bindFunction(callback));
    }

    @Override
    public final <U> CompletableFuture<U> thenApplyAsync(Function<? super T, ? extends U> callback, Executor executor) {
        return super.thenApplyAsync(bindFunction(callback), executor);
    }

    @Override
    public final CompletableFuture<Void> thenAccept(Consumer<? super T> callback) {
        return super.thenAccept(bindConsumer(callback));
    }

    @Override
    public final CompletableFuture<Void> thenAcceptAsync(Consumer<? super T> callback) {
        return super.thenAcceptAsync(bindConsumer(callback));
    }

    @Override
    public final CompletableFuture<Void> thenAcceptAsync(Consumer<? super T> callback, Executor executor) {
        return super.thenAcceptAsync(bindConsumer(callback), executor);
    }

    @Override
    public final CompletableFuture<Void> thenRun(Runnable callback) {
        return super.thenRun(bindRunnable(callback));
    }

    @Override
    public final CompletableFuture<Void> thenRunAsync(Runnable callback) {
        return super.thenRunAsync(bindRunnable(callback));
    }

    @Override
    public final CompletableFuture<Void> thenRunAsync(Runnable callback, Executor executor) {
        return super.thenRunAsync(bindRunnable(callback), executor);
    }

    @Override
    public final <U> CompletableFuture<U> thenCompose(Function<? super T, ? extends CompletionStage<U>> callback) {
        return super.thenCompose(bindFunction(callback));
    }

    @Override
    public final <U> CompletableFuture<U> thenComposeAsync(Function<? super T, ? extends CompletionStage<U>> callback) {
        return super.thenComposeAsync(bindFunction(callback));
    }

    @Override
    public final <U> CompletableFuture<U> thenComposeAsync(
            Function<? super T, ? extends CompletionStage<U>> callback, Executor executor) {
        return super.thenComposeAsync(bindFunction(callback), executor);
    }

    @Override
    public final <U, V> CompletableFuture<V> thenCombine(
            CompletionStage<? extends U> other, BiFunction<? super T, ? super U, ? extends V> callback) {
        return super.thenCombine(other, bindBiFunction(callback));
    }

    @Override
    public final <U, V> CompletableFuture<V> thenCombineAsync(
            CompletionStage<? extends U> other, BiFunction<? super T, ? super U, ? extends V> callback) {
        return super.thenCombineAsync(other, bindBiFunction(callback));
    }

    @Override
    public final <U, V> CompletableFuture<V> thenCombineAsync(
            CompletionStage<? extends U> other,
            BiFunction<? super T, ? super U, ? extends V> callback,
            Executor executor) {
        return super.thenCombineAsync(other, bindBiFunction(callback), executor);
    }

    @Override
    public final <U> CompletableFuture<Void> thenAcceptBoth(
            CompletionStage<? extends U> other, BiConsumer<? super T, ? super U> callback) {
        return super.thenAcceptBoth(other, bindBiConsumer(callback));
    }

    @Override
    public final <U> CompletableFuture<Void> thenAcceptBothAsync(
            CompletionStage<? extends U> other, BiConsumer<? super T, ? super U> callback) {
        return super.thenAcceptBothAsync(other, bindBiConsumer(callback));
    }

    @Override
    public final <U> CompletableFuture<Void> thenAcceptBothAsync(
            CompletionStage<? extends U> other, BiConsumer<? super T, ? super U> callback, Executor executor) {
        return super.thenAcceptBothAsync(other, bindBiConsumer(callback), executor);
    }

    @Override
    public final CompletableFuture<Void> runAfterBoth(CompletionStage<?> other, Runnable callback) {
        return super.runAfterBoth(other, bindRunnable(callback));
    }

    @Override
    public final CompletableFuture<Void> runAfterBothAsync(CompletionStage<?> other, Runnable callback) {
        return super.runAfterBothAsync(other, bindRunnable(callback));
    }

    @Override
    public final CompletableFuture<Void> runAfterBothAsync(
            CompletionStage<?> other, Runnable callback, Executor executor) {
        return super.runAfterBothAsync(other, bindRunnable(callback), executor);
    }

    @Override
    public final <U> CompletableFuture<U> applyToEither(
            CompletionStage<? extends T> other, Function<? super T, U> callback) {
        return super.applyToEither(other, bindFunction(callback));
    }

    @Override
    public final <U> CompletableFuture<U> applyToEitherAsync(
            CompletionStage<? extends T> other, Function<? super T, U> callback) {
        return super.applyToEitherAsync(other, bindFunction(callback));
    }

    @Override
    public final <U> CompletableFuture<U> applyToEitherAsync(
            CompletionStage<? extends T> other, Function<? super T, U> callback, Executor executor) {
        return super.applyToEitherAsync(other, bindFunction(callback), executor);
    }

    @Override
    public final CompletableFuture<Void> acceptEither(
            CompletionStage<? extends T> other, Consumer<? super T> callback) {
        return super.acceptEither(other, bindConsumer(callback));
    }

    @Override
    public final CompletableFuture<Void> acceptEitherAsync(
            CompletionStage<? extends T> other, Consumer<? super T> callback) {
        return super.acceptEitherAsync(other, bindConsumer(callback));
    }

    @Override
    public final CompletableFuture<Void> acceptEitherAsync(
            CompletionStage<? extends T> other, Consumer<? super T> callback, Executor executor) {
        return super.acceptEitherAsync(other, bindConsumer(callback), executor);
    }

    @Override
    public final CompletableFuture<Void> runAfterEither(CompletionStage<?> other, Runnable callback) {
        return super.runAfterEither(other, bindRunnable(callback));
    }

    @Override
    public final CompletableFuture<Void> runAfterEitherAsync(CompletionStage<?> other, Runnable callback) {
        return super.runAfterEitherAsync(other, bindRunnable(callback));
    }

    @Override
    public final CompletableFuture<Void> runAfterEitherAsync(
            CompletionStage<?> other, Runnable callback, Executor executor) {
        return super.runAfterEitherAsync(other, bindRunnable(callback), executor);
    }

    @Override
    public final <U> CompletableFuture<U> handle(BiFunction<? super T, Throwable, ? extends U> callback) {
        return super.handle(bindBiFunction(callback));
    }

    @Override
    public final <U> CompletableFuture<U> handleAsync(BiFunction<? super T, Throwable, ? extends U> callback) {
        return super.handleAsync(bindBiFunction(callback));
    }

    @Override
    public final <U> CompletableFuture<U> handleAsync(
            BiFunction<? super T, Throwable, ? extends U> callback, Executor executor) {
        return super.handleAsync(bindBiFunction(callback), executor);
    }

    @Override
    public final CompletableFuture<T> whenComplete(BiConsumer<? super T, ? super Throwable> callback) {
        return super.whenComplete(bindBiConsumer(callback));
    }

    @Override
    public final CompletableFuture<T> whenCompleteAsync(BiConsumer<? super T, ? super Throwable> callback) {
        return super.whenCompleteAsync(bindBiConsumer(callback));
    }

    @Override
    public final CompletableFuture<T> whenCompleteAsync(
            BiConsumer<? super T, ? super Throwable> callback, Executor executor) {
        return super.whenCompleteAsync(bindBiConsumer(callback), executor);
    }

    @Override
    public final CompletableFuture<T> exceptionally(Function<Throwable, ? extends T> callback) {
        return super.exceptionally(bindFunction(callback));
    }

    @Override
    public final CompletableFuture<T> exceptionallyAsync(Function<Throwable, ? extends T> callback) {
        return super.exceptionallyAsync(bindFunction(callback));
    }

    @Override
    public final CompletableFuture<T> exceptionallyAsync(Function<Throwable, ? extends T> callback, Executor executor) {
        return super.exceptionallyAsync(bindFunction(callback), executor);
    }

    @Override
    public final CompletableFuture<T> exceptionallyCompose(Function<Throwable, ? extends CompletionStage<T>> callback) {
        return super.exceptionallyCompose(bindFunction(callback));
    }

    @Override
    public final CompletableFuture<T> exceptionallyComposeAsync(
            Function<Throwable, ? extends CompletionStage<T>> callback) {
        return super.exceptionallyComposeAsync(bindFunction(callback));
    }

    @Override
    public final CompletableFuture<T> exceptionallyComposeAsync(
            Function<Throwable, ? extends CompletionStage<T>> callback, Executor executor) {
        return super.exceptionallyComposeAsync(bindFunction(callback), executor);
    }

    private static <A, R> Function<A, R> bindFunction(Function<A, R> callback) {
        Objects.requireNonNull(callback);
        Object context = CurrentContext.get();
        return value -> {
            Object previous = CurrentContext.replace(context);
            try {
                return callback.apply(value);
            } finally {
                CurrentContext.replace(previous);
            }
        };
    }

    private static <A, B, R> BiFunction<A, B, R> bindBiFunction(BiFunction<A, B, R> callback) {
        Objects.requireNonNull(callback);
        Object context = CurrentContext.get();
        return (first, second) -> {
            Object previous = CurrentContext.replace(context);
            try {
                return callback.apply(first, second);
            } finally {
                CurrentContext.replace(previous);
            }
        };
    }

    private static <A> Consumer<A> bindConsumer(Consumer<A> callback) {
        Objects.requireNonNull(callback);
        Object context = CurrentContext.get();
        return value -> {
            Object previous = CurrentContext.replace(context);
            try {
                callback.accept(value);
            } finally {
                CurrentContext.replace(previous);
            }
        };
    }

    private static <A, B> BiConsumer<A, B> bindBiConsumer(BiConsumer<A, B> callback) {
        Objects.requireNonNull(callback);
        Object context = CurrentContext.get();
        return (first, second) -> {
            Object previous = CurrentContext.replace(context);
            try {
                callback.accept(first, second);
            } finally {
                CurrentContext.replace(previous);
            }
        };
    }

    private static Runnable bindRunnable(Runnable callback) {
        Objects.requireNonNull(callback);
        Object context = CurrentContext.get();
        return () -> {
            Object previous = CurrentContext.replace(context);
            try {
                callback.run();
            } finally {
                CurrentContext.replace(previous);
            }
        };
    }
}
