package dev.muster.sharding.bridge;

import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.behavior.Addressee;
import dev.muster.sharding.codec.Cbor;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.RoundTrip;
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
@SuppressWarnings("ArrayRecordComponent") // it travels as it is, and nobody compares it
public record Letter(String type, String id, String name, byte[] value) {
    /**
     * For an entity.
     *
     * @throws UnserializableMessage when the entity has no such request, or it cannot be encoded
     */
    public static <E extends Entity<E>> Letter of(EntityRef<E> to, Request<E, ?> request) {
        Addressee receiver = (Addressee) to;
        Encoded encoded = receiver.encoded(request);
        // The forwarder may be on a node of the other release, which takes the bytes as they are.
        receiver.requireReadable(WireNames.of(Forwarder.class), encoded);
        return new Letter(
                receiver.name().type(),
                receiver.name().id(),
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
        TypeProtocol.requireRemembers(type);
        RoundTrip.request(type, request);
    }

    /** The receiver, for {@code thenSend}; whatever it is to get there, it gets this. */
    EntityRef<Forwarder> receiver() {
        return new Receiver(this);
    }

    private record Receiver(Letter letter) implements EntityRef<Forwarder>, Addressee {
        @Override
        public EntityName name() {
            return new EntityName(letter.type(), letter.id());
        }

        @Override
        public Encoded encoded(Object ignored) {
            return new Encoded(letter.name(), new Cbor(letter.value()));
        }

        @Override
        public String id() {
            return letter.id();
        }

        @Override
        public <R> CompletionStage<R> ask(Request<Forwarder, R> request) {
            throw new AssertionError("a letter is only sent");
        }

        @Override
        public <R> CompletionStage<R> ask(Request<Forwarder, R> request, Duration timeout) {
            throw new AssertionError("a letter is only sent");
        }

        @Override
        public void tell(Request<Forwarder, ?> request) {
            throw new AssertionError("a letter is only sent");
        }
    }
}
