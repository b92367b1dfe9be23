package dev.muster.sharding.testkit;

import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.behavior.OutboxTarget;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.subscription.Feeds;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.protocol.CodecRoundTrip;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.LivePublisher;
import dev.muster.sharding.OnceRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.Sent;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A reference to one of the {@link StubbedEntities}, which passes each request to the test. */
record StubbedRef<E extends Entity<E>>(
        Class<E> type,
        String id,
        EntityBehavior sender,
        StubbedEntities receivers,
        SimulatedCluster cluster,
        @Nullable RequestContext context)
        implements EntityRef<E>, OutboxTarget {
    @Override
    public EntityName entityName() {
        return new EntityName(WireNames.nameOf(type), id);
    }

    @Override
    public EntityRef<E> withContext(RequestContext newContext) {
        return new StubbedRef<>(
                type,
                id,
                sender,
                receivers,
                cluster,
                Objects.requireNonNull(newContext, "the context must not be null"));
    }

    @Override
    public RequestContext contextToSend() {
        return context == null ? RequestContext.current() : context;
    }

    @Override
    public EncodedValue encodeRequest(Object request) {
        TypeProtocol.requireInboxSupport(type);
        return receivers.encodeForOutbox(type, request);
    }

    @Override
    public <R> CompletionStage<R> ask(Request<E, R> request) {
        return ask(request, receivers.askTimeout());
    }

    @Override
    // The reply has the type R that the request declares, and is null only for Void.
    @SuppressWarnings({"unchecked", "NullAway"})
    public <R> CompletionStage<R> ask(Request<E, R> request, Duration timeout) {
        return send(request, Sent.Kind.ASK, timeout).replyFuture().thenApply(answer -> (R) answer);
    }

    @Override
    public <R> R await(Request<E, R> request) {
        if (cluster.isKitThread()) {
            throw new IllegalStateException(
                    "await would never return in an EntityKit, because the entity runs on the"
                            + " test's thread. Use pipe(entity(...).ask(...), ...) and answer through sent(), or test with a Node");
        }
        return EntityRef.super.await(request);
    }

    /** Returns a reference that ignores the idempotency key, because the test chooses the reply to every request. */
    @Override
    public OnceRef<E> once(String key, Instant firstTried) {
        IdempotencyKey unused = new IdempotencyKey(key, firstTried.toEpochMilli()); // It validates the key.
        TypeProtocol.requireIdempotencySupport(type);
        return new OnceRef<>() {
            @Override
            public <R> CompletionStage<R> ask(Request<E, R> request) {
                return StubbedRef.this.ask(request);
            }

            @Override
            public <R> CompletionStage<R> ask(Request<E, R> request, Duration timeout) {
                return StubbedRef.this.ask(request, timeout);
            }

            @Override
            public <R> R await(Request<E, R> request) {
                return StubbedRef.this.await(request);
            }
        };
    }

    @Override
    public <R> LivePublisher<R> watch(Request<E, R> query) {
        return Feeds.silent();
    }

    @Override
    public void tell(Request<E, ?> request) {
        send(request, Sent.Kind.TELL, Duration.ZERO);
    }

    private KitMessage send(Request<E, ?> request, Sent.Kind kind, Duration timeout) {
        KitMessage message =
                new KitMessage(type, id, CodecRoundTrip.roundTripRequest(type, request), kind, contextToSend());
        Runnable send = () -> cluster.runOnKitThread("sent a request", () -> {
            receivers.receive(message);
            if (kind == Sent.Kind.ASK) {
                cluster.scheduler()
                        .runAfter(TimeUnit.NANOSECONDS.convert(timeout), () -> message.failWithTimeout(timeout));
            }
        });
        if (!sender.tryDeferSend(send)) {
            send.run();
        }
        return message;
    }
}
