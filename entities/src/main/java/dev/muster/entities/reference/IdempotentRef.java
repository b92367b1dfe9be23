package dev.muster.entities.reference;

import dev.muster.entities.foundation.observation.ObservedActivity;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.IdempotentCalls;
import dev.muster.entities.foundation.request.RetryingAsk;
import dev.muster.entityapi.spi.WorkflowStart;
import dev.muster.sharding.Entity;
import dev.muster.sharding.OnceRef;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.UnserializableMessage;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Asks an entity with an idempotency key, and retries transient failures. Thread safe.
 *
 * @param principal see {@link dev.muster.entities.foundation.request.RequestFingerprint#principal}
 * @param isOrdered false for a call over HTTP, whose sender is unrelated to that of any other
 * @param isAwaited whether the caller blocks until the reply
 */
record IdempotentRef<E extends Entity<E>>(
        ShardedRef<E> entity,
        EntityGateway gateway,
        IdempotencyKey key,
        long principal,
        boolean isOrdered,
        boolean isAwaited)
        implements OnceRef<E> {
    /** A call, its current attempt, its key and a small request. */
    private static final int CALL_BYTES = 1 << 10;

    /** Long enough for the cluster to fail over from a crashed node. */
    private static final Duration MIN_DEFAULT_TIMEOUT = Duration.ofSeconds(30);

    IdempotentRef {
        gateway.protocol().requireIdempotencySupport();
    }

    IdempotentRef(ShardedRef<E> entity, EntityGateway gateway, IdempotencyKey key, long principal, boolean isOrdered) {
        this(entity, gateway, key, principal, isOrdered, false);
    }

    @Override
    public <R> CompletionStage<R> ask(Request<E, R> request) {
        return ask(request, defaultTimeout());
    }

    Duration defaultTimeout() {
        Duration askTimeout = gateway.typeContext().settings().askTimeout();
        return askTimeout.compareTo(MIN_DEFAULT_TIMEOUT) > 0 ? askTimeout : MIN_DEFAULT_TIMEOUT;
    }

    @Override
    public <R> CompletionStage<R> ask(Request<E, R> request, Duration timeout) {
        if (request instanceof WorkflowStart<?> start && start.waitsForEnd()) {
            // A later attempt could arrive after the workflow has been erased, and would run it again.
            ShardedRef.requireValidTimeout(timeout);
        }
        return ask(request, timeout, gateway.observer().startAsk(entity.id(), request.getClass()));
    }

    <R> CompletionStage<R> ask(Request<E, R> request, Duration timeout, @Nullable ObservedActivity activity) {
        String trace = ObservedActivity.traceContextOf(activity);
        RequestContext context = entity.contextToSend();
        ShardedRef<E> target;
        IdempotencyKey sentKey;
        try {
            target = entity.withFixedBody(request);
            sentKey = key.forRequest(
                    gateway.protocol(), request, context, principal, entity.hashSender(), entity.isUsedForOwnWork());
        } catch (UnserializableMessage unserializable) {
            return ShardedRef.failBeforeSending(unserializable, activity);
        }
        HeldCall held = target.holdIfInHandler();
        long startNanos = gateway.asks().platform().nanoTime();
        RetryingAsk<R> call = new RetryingAsk<R>(
                gateway.asks(),
                timeout,
                (remaining, send) -> target.askAttempt(
                        request,
                        remaining,
                        timeout.minusNanos(gateway.asks().platform().nanoTime() - startNanos)
                                .minus(remaining),
                        sentKey,
                        trace,
                        context,
                        held,
                        send),
                activity);
        if (isAwaited) {
            call.markAwaited();
        }
        if (held != null) {
            call.setBeforeWaitAction(() -> target.sendNow(held));
        }
        try {
            // The attempts keep the request and its encoded form.
            int bytes = CALL_BYTES + 2 * target.fixedBodyBytes();
            IdempotentCalls.Id id = new IdempotentCalls.Id(gateway.protocol().name(), entity.id(), key.text());
            return gateway.asks()
                    .startCharged(
                            gateway,
                            request.getClass(),
                            id,
                            isOrdered ? entity.hashSender() : IdempotentCalls.UNORDERED,
                            bytes,
                            call);
        } catch (Overloaded noRoom) {
            return ShardedRef.failBeforeSending(noRoom, activity);
        }
    }

    @Override
    public <R> R await(Request<E, R> request) {
        entity.checkNoSelfDeadlock();
        return isAwaited
                ? OnceRef.super.await(request)
                : new IdempotentRef<>(entity, gateway, key, principal, isOrdered, true).await(request);
    }
}
