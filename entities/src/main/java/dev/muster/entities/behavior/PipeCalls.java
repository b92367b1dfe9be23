package dev.muster.entities.behavior;

import dev.muster.sharding.Overloaded;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Helpers for the calls that feed a pipe, shared by entities and workflow steps. */
public final class PipeCalls {
    /** The time after which an attempt at a stored call, or at the call of a workflow, has failed. */
    public static final Duration CALL_TIMEOUT = Duration.ofMinutes(1);

    private PipeCalls() {}

    /**
     * Starts a blocking call and passes its value or its failure to {@code onComplete}, once. This is the boundary
     * that contains whatever the user's code in {@code pipeBlocking} and {@code callBlocking} throws.
     *
     * @param pool see {@link PipeSink#runBlocking}
     * @return an action that interrupts the call; if that prevents the call, {@code onComplete} never runs
     */
    public static <T> Runnable startBlocking(
            PipeSink pipe,
            String pool,
            Callable<T> call,
            BiConsumer<? super @Nullable T, @Nullable Throwable> onComplete) {
        try {
            return pipe.runBlocking(pool, () -> {
                T value;
                try {
                    value = call.call();
                } catch (Throwable thrown) {
                    onComplete.accept(null, thrown);
                    return;
                }
                onComplete.accept(value, null);
            });
        } catch (Overloaded rejected) {
            onComplete.accept(null, rejected);
            return () -> {};
        }
    }

    /** Unwraps the {@link CompletionException} that a dependent stage adds to a failure. */
    public static Throwable unwrapCause(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }
}
