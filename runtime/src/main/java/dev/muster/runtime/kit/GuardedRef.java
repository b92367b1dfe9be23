package dev.muster.runtime.kit;

import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.LivePublisher;
import dev.muster.sharding.OnceRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;

/**
 * The reference that a test gets from the kit. The test can keep it, so each use checks again that the kit is open,
 * that the caller is the kit's thread, and that it is not an invariant.
 */
public final class GuardedRef<E extends Entity<E>> implements EntityRef<E> {
    private final SeedRun run;
    private final String label;
    private final EntityRef<E> target;

    public GuardedRef(SeedRun run, String label, EntityRef<E> target) {
        this.run = run;
        this.label = label;
        this.target = target;
    }

    private void requireUsable() {
        run.requireUsable("sent a request to the entity [" + target.id() + "]");
    }

    @Override
    public String id() {
        return target.id();
    }

    @Override
    public EntityRef<E> withContext(RequestContext context) {
        return new GuardedRef<>(run, label, target.withContext(context));
    }

    @Override
    public <R> CompletionStage<R> ask(Request<E, R> request) {
        requireUsable();
        return run.bind(target.ask(request));
    }

    @Override
    public <R> CompletionStage<R> ask(Request<E, R> request, Duration timeout) {
        requireUsable();
        return run.bind(target.ask(request, timeout));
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
    public <R> LivePublisher<R> watch(Request<E, R> query) {
        Flow.Publisher<R> replies = target.watch(query);
        return new GuardedPublisher<>(run, label, "the watch of " + query, replies);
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
                return run.bind(once.ask(request));
            }

            @Override
            public <R> CompletionStage<R> ask(Request<E, R> request, Duration timeout) {
                requireUsable();
                return run.bind(once.ask(request, timeout));
            }
        };
    }

    @Override
    public String toString() {
        return target.toString();
    }
}
