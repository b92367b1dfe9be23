package dev.muster.entities.foundation.request;

import dev.muster.entities.foundation.observation.Tracer;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.OnceRef;
import dev.muster.sharding.Request;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** An entity as the target of requests from outside the cluster. Thread safe. */
public interface OutsideTarget<E extends Entity<E>> {
    TypeProtocol protocol();

    /**
     * Returns a reference for one ask or watch of the HTTP API. Its replies may lack the components of another release.
     *
     * @param legacy if not null, is sent in place of the request that it is upcast to
     */
    EntityRef<E> forOutsideCaller(@Nullable EncodedValue legacy);

    /**
     * Sends a request as {@code ask} does, or as {@code once} does if there is a key.
     *
     * @param timeout null for the default of {@code ask} or {@code once}
     * @param parent the parent of the ask's span, or null for no span, whatever the current thread's span is
     */
    <R> CompletionStage<R> askFromOutside(
            Request<E, R> request,
            @Nullable Duration timeout,
            @Nullable IdempotencyKey key,
            Tracer.@Nullable Parent parent);

    /** Like {@link EntityRef#once(String, Instant)}, for the caller with this hash of its principal. */
    OnceRef<E> onceAs(long principal, String key, Instant firstTried);

    /** Sends one of Muster's own requests, which the entity's {@code checkRequests} does not see. */
    <R> CompletionStage<R> askUnchecked(Request<E, R> request, @Nullable Duration timeout);

    /** Like {@link #askFromOutside} without a key, for a read that is not meant to revive an erased entity. */
    <R> CompletionStage<R> queryFromOutside(
            Request<E, R> query, @Nullable Duration timeout, Tracer.@Nullable Parent parent);
}
