package dev.muster.sharding.bridge;

import dev.muster.entities.foundation.observation.Tracer;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.ObservedReply;
import dev.muster.entities.foundation.request.OutsideTarget;
import dev.muster.entities.foundation.request.RequestFingerprint;
import dev.muster.entityapi.client.RequestJson;
import dev.muster.membership.threads.ContextualFuture;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.OnceRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.UnserializableMessage;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Sends the requests of callers outside the cluster. Unlike {@link EntityRef}, it binds an idempotency key to the
 * caller's principal too, and it takes the parent of the ask's span as an argument. A null timeout selects the default.
 */
public final class OutsideCalls {
    private OutsideCalls() {}

    /**
     * A request as the caller sent it.
     *
     * @param name the request's wire name, with its version from version 2 on
     * @param json the body, which has been validated
     * @param principal the authenticated caller; null for an anonymous one
     */
    @SuppressWarnings("ArrayRecordComponent") // Never compared, and a copy of each body would be wasted.
    public record Sent(String name, byte[] json, @Nullable String principal) {}

    /**
     * Returns the reference through which to send or watch the request in {@code json}. A legacy version is forwarded
     * as it came, and upcast by the entity's owner. During a rollout, the owner may support only that version.
     */
    public static <E extends Entity<E>> EntityRef<E> referenceFor(
            EntityRef<E> entity, RequestJson version, byte[] json) {
        return targetOf(entity).forOutsideCaller(version.isLegacy() ? version.encodeLegacy(json) : null);
    }

    /** Like {@link EntityRef#ask(Request, Duration)}. The ask has a span only if {@code parent} is not null. */
    public static <E extends Entity<E>, R> CompletionStage<R> ask(
            EntityRef<E> entity, Request<E, R> request, @Nullable Duration timeout, Tracer.@Nullable Parent parent) {
        return targetOf(entity).askFromOutside(request, timeout, null, parent);
    }

    /** Like {@link #ask}, for a read that is not meant to revive an erased entity, whichever node owns that. */
    public static <E extends Entity<E>, R> CompletionStage<R> query(
            EntityRef<E> entity, Request<E, R> query, @Nullable Duration timeout, Tracer.@Nullable Parent parent) {
        return targetOf(entity).queryFromOutside(query, timeout, parent);
    }

    /** Like {@link #ask}, for Muster's own supervision of a workflow. The entity's {@code checkRequests} does not run. */
    public static <E extends Entity<E>, R> CompletionStage<R> askUnchecked(
            EntityRef<E> entity, Request<E, R> request, @Nullable Duration timeout) {
        return targetOf(entity.withContext(RequestContext.empty())).askUnchecked(request, timeout);
    }

    /**
     * Like {@link EntityRef#once(String, Instant)}, and shares its keys.
     *
     * @param request the request that {@code sent} was decoded and upcast to
     */
    public static <E extends Entity<E>, R> CompletionStage<R> askOnce(
            EntityRef<E> entity,
            Request<E, R> request,
            Sent sent,
            Key key,
            @Nullable Duration timeout,
            Tracer.@Nullable Parent parent) {
        OutsideTarget<E> target = targetOf(entity);
        RequestFingerprint fingerprint;
        try {
            fingerprint = RequestHasher.fingerprint(target.protocol(), sent.name(), sent.json(), request)
                    .withPrincipal(RequestFingerprint.hashPrincipal(sent.principal()));
        } catch (UnserializableMessage unserializable) {
            return ContextualFuture.failed(unserializable);
        }
        return target.askFromOutside(
                request,
                timeout,
                new IdempotencyKey(key.text(), key.firstTried().toEpochMilli(), fingerprint),
                parent);
    }

    /**
     * Like {@link EntityRef#once(String, Instant)}, on behalf of a principal, which is null if the caller is anonymous.
     * A reference that is not a node's own, such as a test's, only gets the key.
     */
    public static <E extends Entity<E>> OnceRef<E> once(EntityRef<E> entity, Key key, @Nullable String principal) {
        return entity instanceof OutsideTarget<?>
                ? targetOf(entity).onceAs(RequestFingerprint.hashPrincipal(principal), key.text(), key.firstTried())
                : entity.once(key.text(), key.firstTried());
    }

    /** Returns the encoded size of the reply with which a stage from this class has completed, or 0 for a small one. */
    public static int replyBytesOf(CompletionStage<?> ask) {
        return ask instanceof ObservedReply<?> reply ? reply.replyBytes() : 0;
    }

    /** An idempotency key and the time of the first attempt with it. */
    public record Key(String text, Instant firstTried) {}

    @SuppressWarnings("unchecked") // A reference and its target have the same entity class.
    private static <E extends Entity<E>> OutsideTarget<E> targetOf(EntityRef<E> entity) {
        return (OutsideTarget<E>) entity;
    }
}
