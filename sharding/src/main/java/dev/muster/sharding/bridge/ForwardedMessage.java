package dev.muster.sharding.bridge;

import dev.muster.entities.behavior.OutboxTarget;
import dev.muster.entities.foundation.request.ContextText;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.CodecRoundTrip;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Wire;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/**
 * An encoded request together with the address of the entity to which a {@link Forwarder} must send it.
 *
 * @param type the receiver's entity type name, followed by a line break and the request context if there is one. A
 *     component for that would change the forwarder's protocol
 * @param id the receiver's entity id
 * @param name the request's wire name
 * @param value the encoded request, which must not be modified
 */
@Wire("Letter")
@SuppressWarnings("ArrayRecordComponent") // The array is passed on unchanged, and instances are never compared.
public record ForwardedMessage(String type, String id, String name, byte[] value) {
    /**
     * Encodes a request to the given entity.
     *
     * @throws UnserializableMessage if the request is not part of the entity's protocol or cannot be encoded
     */
    public static <E extends Entity<E>> ForwardedMessage of(
            EntityRef<E> to, Request<E, ?> request, RequestContext context) {
        return of(Forwarder.TYPE_NAME, to, request, context);
    }

    /** Like {@link #of(EntityRef, Request, RequestContext)}, for a message that another type of entity stores. */
    public static <E extends Entity<E>> ForwardedMessage of(
            String senderType, EntityRef<E> to, Request<E, ?> request, RequestContext context) {
        OutboxTarget receiver = (OutboxTarget) to;
        EncodedValue encoded = receiver.encodeRequest(request);
        // The forwarder may run on a node of another release, and passes the bytes on without converting them.
        receiver.requireReadable(senderType, encoded);
        return new ForwardedMessage(
                receiver.entityName().type() + (context.isEmpty() ? "" : "\n" + ContextText.encode(context)),
                receiver.entityName().id(),
                encoded.name(),
                encoded.cbor().bytes());
    }

    /**
     * Performs the validation of {@link #of} without a node, for use by test kits.
     *
     * @throws IllegalArgumentException if the id is invalid or the receiver's type is not persistent
     * @throws UnserializableMessage if the request cannot be encoded or is too large
     */
    public static <E extends Entity<E>> void requireSendable(Class<E> type, String id, Request<E, ?> request) {
        EntityName.requireValidId(id);
        TypeProtocol.requireInboxSupport(type);
        CodecRoundTrip.roundTripRequest(type, request);
    }

    /** Adds this message to the outbox of a write, with a {@linkplain OutboxTarget#tag tag} that may be empty. */
    public void addTo(Persisted<?> write, String tag) {
        // The reference ignores the request, and returns the encoded one.
        write.thenSend(new PreEncodedRef(this, tag), new Forwarder.Reached());
    }

    public RequestContext context() {
        int end = type.indexOf('\n');
        return end < 0 ? RequestContext.empty() : ContextText.decode(type.substring(end + 1));
    }

    private String typeName() {
        int end = type.indexOf('\n');
        return end < 0 ? type : type.substring(0, end);
    }

    /** Leaves out the bytes, whose default text differs between runs. */
    @Override
    public String toString() {
        return name + " to " + typeName() + " [" + id + "]";
    }

    private record PreEncodedRef(ForwardedMessage forwarded, String tag) implements EntityRef<Forwarder>, OutboxTarget {
        @Override
        public EntityName entityName() {
            return new EntityName(forwarded.typeName(), forwarded.id());
        }

        @Override
        public RequestContext contextToSend() {
            return forwarded.context();
        }

        @Override
        public EncodedValue encodeRequest(Object ignored) {
            return new EncodedValue(forwarded.name(), new Cbor(forwarded.value()));
        }

        @Override
        public String id() {
            return forwarded.id();
        }

        @Override
        public <R> CompletionStage<R> ask(Request<Forwarder, R> request) {
            throw new AssertionError("this reference supports only thenSend");
        }

        @Override
        public <R> CompletionStage<R> ask(Request<Forwarder, R> request, Duration timeout) {
            throw new AssertionError("this reference supports only thenSend");
        }

        @Override
        public void tell(Request<Forwarder, ?> request) {
            throw new AssertionError("this reference supports only thenSend");
        }
    }
}
