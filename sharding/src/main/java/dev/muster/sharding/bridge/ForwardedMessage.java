package dev.muster.sharding.bridge;

import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Wire;
import dev.muster.sharding.behavior.OutboxTarget;
import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.codec.CodecRoundTrip;
import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.WireNames;
import dev.muster.sharding.request.EntityName;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/**
 * A request with the address of its receiver, encoded.
 *
 * @param type the name of the receiver's type
 * @param id the receiver's id
 * @param name that of the request
 * @param value the request; not to be changed
 */
@Wire("Letter")
@SuppressWarnings("ArrayRecordComponent") // it travels as it is, and nobody compares it
public record ForwardedMessage(String type, String id, String name, byte[] value) {
    /**
     * For an entity.
     *
     * @throws UnserializableMessage when the entity has no such request, or it cannot be encoded
     */
    public static <E extends Entity<E>> ForwardedMessage of(EntityRef<E> to, Request<E, ?> request) {
        OutboxTarget receiver = (OutboxTarget) to;
        EncodedValue encoded = receiver.encodeRequest(request);
        // The forwarder may be on a node of the other release, which takes the bytes as they are.
        receiver.requireReadable(WireNames.nameOf(Forwarder.class), encoded);
        return new ForwardedMessage(
                receiver.entityName().type(),
                receiver.entityName().id(),
                encoded.name(),
                encoded.cbor().bytes());
    }

    /**
     * Checks without a node what {@link #of} checks, for test kits.
     *
     * @throws IllegalArgumentException if the id is invalid or the receiver stores nothing
     * @throws UnserializableMessage if the request cannot be encoded or is too large
     */
    public static <E extends Entity<E>> void requireSendable(Class<E> type, String id, Request<E, ?> request) {
        EntityName.requireValidId(id);
        TypeProtocol.requireInboxSupport(type);
        CodecRoundTrip.roundTripRequest(type, request);
    }

    /** The receiver, for {@code thenSend}; whatever it is to get there, it gets this. */
    EntityRef<Forwarder> toReceiverRef() {
        return new PreEncodedRef(this);
    }

    private record PreEncodedRef(ForwardedMessage forwarded) implements EntityRef<Forwarder>, OutboxTarget {
        @Override
        public EntityName entityName() {
            return new EntityName(forwarded.type(), forwarded.id());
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
