package dev.muster.sharding.testkit;

import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.OnceRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.Sent.Kind;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.behavior.OutboxTarget;
import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.WireNames;
import dev.muster.sharding.request.EntityName;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletionStage;

/**
 * The {@link EntityRef} that an entity in an {@link EntityKit} gets for itself and for other entities. It passes each
 * request to the kit instead of to a cluster.
 */
record KitEntityRef<E extends Entity<E>>(
        Class<E> type, String id, Duration askTimeout, EntityBehavior sender, KitHost<?> host)
        implements EntityRef<E>, OutboxTarget {

    @Override
    public EntityName entityName() {
        return new EntityName(WireNames.nameOf(type), id);
    }

    @Override
    public EncodedValue encodeRequest(Object request) {
        TypeProtocol.requireInboxSupport(type);
        return host.relay().encodeForStorage(type, id, request);
    }

    @Override
    public <R> CompletionStage<R> ask(Request<E, R> request) {
        return ask(request, askTimeout);
    }

    @Override
    // The reply has the type R that the request declares, and is null only for Void.
    @SuppressWarnings({"unchecked", "NullAway"})
    public <R> CompletionStage<R> ask(Request<E, R> request, Duration timeout) {
        return send(request, Kind.ASK, timeout).replyFuture().thenApply(answer -> (R) answer);
    }

    @Override
    public <R> R await(Request<E, R> request) {
        host.checkAwaitAllowed(sender, type, id);
        return EntityRef.super.await(request);
    }

    /** Returns a reference that ignores the idempotency key, because the test chooses the reply to every request. */
    @Override
    public OnceRef<E> once(String key, Instant firstTried) {
        return new OnceRef<>() {
            @Override
            public <R> CompletionStage<R> ask(Request<E, R> request) {
                return KitEntityRef.this.ask(request);
            }

            @Override
            public <R> CompletionStage<R> ask(Request<E, R> request, Duration timeout) {
                return KitEntityRef.this.ask(request, timeout);
            }

            @Override
            public <R> R await(Request<E, R> request) {
                return KitEntityRef.this.await(request);
            }
        };
    }

    @Override
    public void tell(Request<E, ?> request) {
        send(request, Kind.TELL, askTimeout);
    }

    private KitMessage send(Request<E, ?> request, Kind kind, Duration timeout) {
        KitMessage message = new KitMessage(type, id, host.relay().encodeAndDecode(type, id, request), kind);
        Runnable send = () -> host.relay().send(message, timeout);
        if (!sender.tryDeferSend(send)) {
            send.run();
        }
        return message;
    }
}
