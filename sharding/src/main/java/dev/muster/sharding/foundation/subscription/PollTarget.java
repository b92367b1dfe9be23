package dev.muster.sharding.foundation.subscription;

import dev.muster.sharding.RequestContext;
import dev.muster.sharding.foundation.codec.Cbor;
import dev.muster.sharding.foundation.codec.EncodedValue;
import dev.muster.sharding.foundation.protocol.RolloutGuard;
import dev.muster.sharding.foundation.protocol.TypeProtocol;
import dev.muster.sharding.foundation.request.EntityName;
import dev.muster.sharding.foundation.request.WatchKey;
import dev.muster.sharding.foundation.watch.PollResult;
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
