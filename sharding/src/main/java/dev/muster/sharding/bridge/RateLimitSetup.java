package dev.muster.sharding.bridge;

import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.RateLimit;
import dev.muster.sharding.Remember;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.foundation.threads.Platform;
import dev.muster.sharding.limit.RateLimitStats;
import dev.muster.sharding.limit.RateLimiter;
import dev.muster.sharding.limit.RateLimits;
import dev.muster.sharding.limit.Waiter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Adds what a node needs if one of its workflows declares a {@link RateLimit}. */
public final class RateLimitSetup {
    /** Returns references for code that is not an entity. */
    public interface References {
        <E extends Entity<E>> EntityRef<E> entity(Class<E> type, String id);
    }

    private RateLimitSetup() {}

    /** Returns the hosted types, with the type that enforces rate limits if they need it and lack it. */
    public static List<EntityType<?>> withLimiter(List<EntityType<?>> hosted) {
        List<EntityType<?>> types = new ArrayList<>(hosted);
        if (hosted.stream().noneMatch(type -> type.type() == RateLimiter.class)
                && hosted.stream().anyMatch(RateLimitSetup::declaresLimit)) {
            // Only an active limiter counts quiet time. A reminder would make a release without the type refuse to
            // start.
            types.add(new EntityType<>(
                    RateLimiter.class,
                    RateLimiter::new,
                    EntitySettings.defaults().withRemember(Remember.ENTITIES)));
        }
        return types;
    }

    private static boolean declaresLimit(EntityType<?> type) {
        try {
            return Workflow.class.isAssignableFrom(type.type())
                    && type.factory().get() instanceof Workflow<?, ?> workflow
                    && !EntityTypeAccess.get().definitionOf(workflow).limits().isEmpty();
        } catch (Exception failure) { // TypeProtocols runs the constructor too, and reports its failure.
            return false;
        }
    }

    /** Connects a node to the limiters. */
    public static RateLimits connect(
            List<EntityType<?>> types,
            References references,
            Platform platform,
            BiConsumer<Duration, Runnable> timer,
            RateLimitStats stats) {
        Map<String, Consumer<Waiter>> wakers = new HashMap<>();
        types.stream()
                .filter(type -> Workflow.class.isAssignableFrom(type.type()))
                .forEach(type -> wakers.put(type.name(), waiter -> wake(references, type, waiter.id(), waiter.tag())));
        return new RateLimits(platform, timer, name -> references.entity(RateLimiter.class, name), wakers, stats);
    }

    @SuppressWarnings("unchecked") // Every workflow accepts the request.
    private static <E extends Entity<E>> void wake(References references, EntityType<E> type, String id, String tag) {
        references.entity(type.type(), id).tell((Request<E, ?>)
                EntityTypeAccess.get().createLimitWakeup(tag));
    }
}
