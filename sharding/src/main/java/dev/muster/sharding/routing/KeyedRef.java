package dev.muster.sharding.routing;

import dev.muster.sharding.Entity;
import dev.muster.sharding.OnceRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.observation.Activity;
import dev.muster.sharding.request.Attempts;
import dev.muster.sharding.request.RequestKey;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/** Asks an entity under a key. Thread safe. */
record KeyedRef<E extends Entity<E>>(ShardedRef<E> entity, Region region, RequestKey key) implements OnceRef<E> {
    /** Long enough for a node to be replaced. */
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    KeyedRef {
        region.protocol().requireStored();
        region.hosting().requireFence();
    }

    @Override
    public <R> CompletionStage<R> ask(Request<E, R> request) {
        Duration usual = region.hosting().settings().askTimeout();
        return ask(request, usual.compareTo(PATIENCE) > 0 ? usual : PATIENCE);
    }

    @Override
    public <R> CompletionStage<R> ask(Request<E, R> request, Duration timeout) {
        Activity activity = region.observer().ask(entity.id(), request.getClass());
        String trace = Activity.contextOf(activity);
        return new Attempts<R>(
                        region.node().asks(), timeout, left -> entity.attempt(request, left, key, trace), activity)
                .begin();
    }

    @Override
    public <R> R await(Request<E, R> request) {
        entity.checkWait();
        return OnceRef.super.await(request);
    }
}
