package dev.muster.crdt.keyspace;

import dev.muster.membership.threads.ContextualFuture;
import dev.muster.membership.threads.HeldEffects;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The stage of an operation that starts with a handler's {@link HeldEffects}, or a stage that depends on it. A handler
 * that blocks on it releases those effects, because it would otherwise wait for itself. Thread safe.
 */
public final class HeldStage<T> extends ContextualFuture<T> {
    private final Operation operation;

    private static final class Operation {
        private final HeldEffects effects;
        private final String name;
        private final AtomicBoolean isDecided = new AtomicBoolean();
        private volatile @Nullable CompletableFuture<?> started;

        Operation(HeldEffects effects, String name) {
            this.effects = effects;
            this.name = name;
        }
    }

    private HeldStage(Operation operation) {
        this.operation = operation;
    }

    /**
     * Starts an operation after the effects that are held, or at once if those are null.
     *
     * @param timeout also ends the stage of an operation that never starts
     */
    public static <T> CompletionStage<T> after(
            @Nullable HeldEffects effects,
            HandleContext context,
            String name,
            Duration timeout,
            Supplier<CompletionStage<T>> start) {
        if (effects == null) {
            return start.get();
        }
        if (!effects.mayPrecedeWrite()) {
            effects.release(name);
            return start.get();
        }
        HeldStage<T> stage = new HeldStage<>(new Operation(effects, name));
        context.delayed()
                .apply(CrdtStore.requireValidDuration("timeout", timeout))
                .execute(stage::expire);
        effects.add(() -> stage.start(start));
        return stage;
    }

    private void expire() {
        if (operation.isDecided.compareAndSet(false, true)) {
            completeExceptionally(new TimeoutException(operation.name
                    + " did not start, because its handler has not succeeded in time. Pass the stage to pipe(...)"));
        }
    }

    private void start(Supplier<CompletionStage<T>> start) {
        if (isDone() || !operation.isDecided.compareAndSet(false, true)) {
            return;
        }
        CompletableFuture<T> inner;
        try {
            inner = start.get().toCompletableFuture();
        } catch (RuntimeException failure) {
            completeExceptionally(failure);
            return;
        }
        operation.started = inner;
        Object unused = inner.whenComplete((value, failure) -> {
            if (failure == null) {
                complete(value);
            } else {
                completeExceptionally(failure);
            }
        });
        unused = whenComplete((value, failure) -> inner.cancel(false)); // A caller that gives up withdraws a take.
    }

    /** Returns the operation's own future if the caller has started it. A test kit's clock runs only in a wait for that. */
    @SuppressWarnings("ReferenceEquality") // Only the handler itself may release its effects.
    private @Nullable CompletableFuture<?> releaseIfInHandler() {
        if (HeldEffects.ifAny() != operation.effects) {
            return null;
        }
        operation.effects.release("a wait for " + operation.name);
        return operation.started;
    }

    private void beforeWait() {
        CompletableFuture<?> started = releaseIfInHandler();
        try {
            if (started != null) {
                started.join();
            }
        } catch (CompletionException failure) {
            // This stage reports it.
        }
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new HeldStage<>(operation);
    }

    @Override
    public T join() {
        beforeWait();
        return super.join();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        beforeWait();
        return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        CompletableFuture<?> started = releaseIfInHandler();
        try {
            if (started != null) {
                started.get(timeout, unit);
            }
        } catch (ExecutionException failure) {
            // This stage reports it.
        }
        return super.get(timeout, unit);
    }
}
