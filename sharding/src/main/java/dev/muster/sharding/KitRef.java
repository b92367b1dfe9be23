package dev.muster.sharding;

import dev.muster.sharding.Sent.Kind;
import dev.muster.sharding.behavior.Addressee;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.WireNames;
import dev.muster.sharding.delivery.EntityName;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletionStage;

/** What an entity in an {@link EntityKit} gets as reference: hands each request to the kit. */
record KitRef<E extends Entity<E>>(Class<E> type, String id, Duration askTimeout, EntityBehavior sender, Kit kit)
        implements EntityRef<E>, Addressee {

    /** Takes requests on behalf of the cluster. */
    interface Kit {
        /** Makes a request to an entity ready; the result has its answer, if one is expected. */
        Sent prepare(Class<?> type, String id, Object request, Kind kind);

        /** A request to an entity as it is stored before it is sent. */
        Encoded encoded(Class<?> type, String id, Object request);

        /** Lets it go. */
        void send(Sent prepared, Duration timeout);
    }

    @Override
    public EntityName name() {
        return new EntityName(WireNames.of(type), id);
    }

    @Override
    public Encoded encoded(Object request) {
        return kit.encoded(type, id, request);
    }

    @Override
    public <R> CompletionStage<R> ask(Request<E, R> request) {
        return ask(request, askTimeout);
    }

    @Override
    @SuppressWarnings({"unchecked", "NullAway"}) // the answer is what the request declares: R, null only for Void
    public <R> CompletionStage<R> ask(Request<E, R> request, Duration timeout) {
        return send(request, Kind.ASK, timeout).answer().thenApply(answer -> (R) answer);
    }

    /** A test answers as it likes, so the key plays no part. */
    @Override
    public OnceRef<E> once(String key, Instant firstTried) {
        return new OnceRef<>() {
            @Override
            public <R> CompletionStage<R> ask(Request<E, R> request) {
                return KitRef.this.ask(request);
            }

            @Override
            public <R> CompletionStage<R> ask(Request<E, R> request, Duration timeout) {
                return KitRef.this.ask(request, timeout);
            }
        };
    }

    @Override
    public void tell(Request<E, ?> request) {
        send(request, Kind.TELL, askTimeout);
    }

    private Sent send(Request<E, ?> request, Kind kind, Duration timeout) {
        Sent prepared = kit.prepare(type, id, request, kind);
        if (!sender.holds(() -> kit.send(prepared, timeout))) {
            kit.send(prepared, timeout);
        }
        return prepared;
    }
}
