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

/** What an entity in an {@link EntityKit} gets as reference: hands each request to the kit. */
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
    @SuppressWarnings({"unchecked", "NullAway"}) // the answer is what the request declares: R, null only for Void
    public <R> CompletionStage<R> ask(Request<E, R> request, Duration timeout) {
        return send(request, Kind.ASK, timeout).replyFuture().thenApply(answer -> (R) answer);
    }

    @Override
    public <R> R await(Request<E, R> request) {
        host.checkAwaitAllowed(sender, type, id);
        return EntityRef.super.await(request);
    }

    /** A test answers as it likes, so the key plays no part. */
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
