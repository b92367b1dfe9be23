package dev.muster.sharding.bridge;

import dev.muster.entities.behavior.OutboxTarget;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entities.reference.EntityGateway;
import dev.muster.entities.reference.ShardedOutboxSender;
import dev.muster.entityapi.spi.ApiAccess;
import dev.muster.entityapi.spi.WorkflowOrigin;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.RateLimit;
import dev.muster.sharding.Remember;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.workflows.limit.RateLimitStats;
import dev.muster.workflows.limit.RateLimiter;
import dev.muster.workflows.limit.RateLimits;
import dev.muster.workflows.limit.Waiter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;

/** Adds what a node needs if one of its workflows or stored calls declares a {@link RateLimit}. */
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
                && hosted.stream().anyMatch(type -> !limitsOf(type).isEmpty())) {
            // Only an active limiter counts quiet time. A reminder would make a release without the type refuse to
            // start.
            types.add(new EntityType<>(
                    RateLimiter.class,
                    RateLimiter::new,
                    EntitySettings.defaults().withRemember(Remember.ENTITIES)));
        }
        return types;
    }

    private static List<RateLimit> limitsOf(EntityType<?> type) {
        try {
            Entity<?> entity = type.factory().get();
            return entity instanceof Workflow<?, ?> workflow
                    ? List.copyOf(EntityTypeAccess.definitionOf(workflow).limits())
                    : EntityTypeAccess.behaviorOf(entity).handlers().callLimits();
        } catch (Exception failure) { // TypeProtocols runs the constructor too, and reports its failure.
            return List.of();
        }
    }

    /** Connects a node to the limiters. */
    public static RateLimits connect(
            List<EntityType<?>> types,
            References references,
            EntityGateway.Directory directory,
            Platform platform,
            BiConsumer<Duration, Runnable> timer,
            RateLimitStats stats) {
        Map<String, RateLimits.Recipients> callerTypes = new HashMap<>();
        if (types.stream().anyMatch(type -> type.type() == RateLimiter.class)) {
            ShardedOutboxSender sender = new ShardedOutboxSender(directory);
            RateLimits.Recipients storedCalls =
                    waiter -> sender.wakeCall(new EntityName(waiter.type(), waiter.id()), waiter.callNumber());
            for (EntityType<?> type : types) {
                callerTypes.put(
                        type.name(),
                        Workflow.class.isAssignableFrom(type.type())
                                ? new Recipients<>(references, type)
                                : storedCalls);
            }
        }
        return new RateLimits(platform, timer, name -> references.entity(RateLimiter.class, name), callerTypes, stats);
    }

    @SuppressWarnings("unchecked") // Every workflow accepts the requests.
    private record Recipients<E extends Entity<E>>(References references, EntityType<E> type)
            implements RateLimits.Recipients {
        @Override
        public void wake(Waiter waiter) {
            references.entity(type.type(), waiter.id()).tell((Request<E, ?>)
                    ApiAccess.get().createLimitWakeup(waiter.tag()));
        }

        /** The child stores its origin, which a release that is kept for a rollback may be unable to read. */
        @Override
        public void sendOrigin(String childId, WorkflowOrigin origin) {
            EntityRef<E> child = references.entity(type.type(), childId);
            Request<E, ?> request = (Request<E, ?>) ApiAccess.get().createOriginRequest(origin);
            OutboxTarget target = OutboxTarget.of(child);
            if (target.isReadable(type.name(), target.encodeRequest(request))) {
                child.tell(request);
            }
        }
    }

    /** Returns the names of the limits that these types declare. */
    public static SortedSet<String> limitNames(List<EntityType<?>> types) {
        SortedSet<String> names = new TreeSet<>();
        types.forEach(type -> limitsOf(type).forEach(limit -> names.add(limit.name())));
        return names;
    }

    /** Ends the pause of a limit, and completes with whether it had one. */
    public static CompletionStage<Boolean> resume(References references, String limitName, Duration timeout) {
        return references.entity(RateLimiter.class, limitName).ask(new RateLimiter.Resume(), timeout);
    }
}
