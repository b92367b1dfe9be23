package dev.muster.entities.foundation.subscription;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.entities.foundation.watch.PollResult;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.RequestContext;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The internal view of an {@code EntityRef} as the source of updates. Thread safe. */
public interface PollTarget {
    EntityName entityName();

    TypeProtocol protocol();

    RolloutGuard rollout();

    Subscriptions subscriptions();

    /** Sends a poll to the entity's current owner. The future has an encoded {@link PollResult}. */
    CompletableFuture<Cbor> poll(EncodedValue query, RequestContext context, WatchKey key, Duration timeout);
}
