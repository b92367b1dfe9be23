package dev.muster.runtime.kit;

import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.OnceRef;
import dev.muster.sharding.Request;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;

/**
 * The reference that a test gets from the kit. The test can keep it, so each use checks again that the kit is open,
 * that the caller is the kit's thread, and that it is not an invariant.
 */
public final class GuardedRef<E extends Entity<E>> implements EntityRef<E> {
    private final SeedRun run;
    private final EntityRef<E> target;

    public GuardedRef(SeedRun run, EntityRef<E> target) {
        this.run = run;
        this.target = target;
    }

    private void requireUsable() {
        // The other thread may swallow the exception, so the run has to fail as well.
        run.cluster().runOnKitThread("sent a request to the entity [" + target.id() + "]", () -> {});
        run.requireOpenCluster();
    }

    /** Returns a stage that belongs to this run, so that waiting for it later cannot run another kit. */
    @SuppressWarnings("FutureReturnValueIgnored") // The callbacks cannot fail.
    private <R> CompletionStage<R> bind(CompletionStage<R> reply) {
        CompletableFuture<R> bound = run.cluster().scheduler().newFuture();
        reply.whenComplete((value, failure) -> {
            if (failure == null) {
                bound.complete(value);
            } else {
                bound.completeExceptionally(failure);
            }
        });
        bound.whenComplete((value, failure) -> {
            if (bound.isCancelled()) {
                reply.toCompletableFuture().cancel(false);
            }
        });
        return bound;
    }

    @Override
    public String id() {
        return target.id();
    }

    @Override
    public <R> CompletionStage<R> ask(Request<E, R> request) {
        requireUsable();
        return bind(target.ask(request));
    }

    @Override
    public <R> CompletionStage<R> ask(Request<E, R> request, Duration timeout) {
        requireUsable();
        return bind(target.ask(request, timeout));
    }

    @Override
    public <R> R await(Request<E, R> request) {
        requireUsable();
        return target.await(request);
    }

    @Override
    public void tell(Request<E, ?> request) {
        requireUsable();
        target.tell(request);
    }

    @Override
    public <R> Flow.Publisher<R> watch(Request<E, R> query) {
        Flow.Publisher<R> replies = target.watch(query);
        return subscriber -> {
            requireUsable();
            replies.subscribe(subscriber);
        };
    }

    @Override
    public OnceRef<E> once(String key) {
        return guard(target.once(key));
    }

    @Override
    public OnceRef<E> once(String key, Instant firstTried) {
        return guard(target.once(key, firstTried));
    }

    private OnceRef<E> guard(OnceRef<E> once) {
        return new OnceRef<>() {
            @Override
            public <R> CompletionStage<R> ask(Request<E, R> request) {
                requireUsable();
                return bind(once.ask(request));
            }

            @Override
            public <R> CompletionStage<R> ask(Request<E, R> request, Duration timeout) {
                requireUsable();
                return bind(once.ask(request, timeout));
            }
        };
    }

    @Override
    public String toString() {
        return target.toString();
    }
}
