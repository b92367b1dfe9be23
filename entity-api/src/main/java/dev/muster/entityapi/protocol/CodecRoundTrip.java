package dev.muster.entityapi.protocol;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.SchemaDescriber;
import dev.muster.entityapi.codec.TypeCodec;
import dev.muster.entityapi.codec.WireCodec;
import dev.muster.entityapi.codec.WireNames;
import org.jspecify.annotations.Nullable;

/**
 * Encodes requests and replies with the real codec and decodes them again, so that test kits apply the same checks as a
 * node. Some overloads need only the entity's class, for types whose handlers are not available.
 */
public final class CodecRoundTrip {
    private CodecRoundTrip() {}

    /** Returns the request as an entity of the given class would receive it. */
    public static Object roundTripRequest(Class<?> entityClass, Object request) {
        JavaType type = RequestTypes.resolveRequestType(request.getClass(), entityClass);
        String description = WireNames.displayName(request.getClass());
        Object received = roundTrip(type, request, description);
        if (received == null) {
            throw new AssertionError(description + " was decoded as null");
        }
        return received;
    }

    /** Encodes a request as an outbox message. */
    public static EncodedValue encodeRequest(Class<?> entityClass, Object request) {
        Class<?> type = request.getClass();
        TypeCodec codec = TypeCodec.of(RequestTypes.resolveRequestType(type, entityClass), WireNames.displayName(type));
        return new EncodedValue(WireNames.versionedNameOf(type), codec.encodeForStorage(request));
    }

    /** Returns the request as an entity with the given protocol would receive it. */
    public static Object roundTripRequest(TypeProtocol protocol, Object request) {
        EncodedValue encoded = protocol.encodeRequest(request);
        MessageLimit.requireFitsConfiguredLimit(WireNames.displayName(request.getClass()), encoded.cbor());
        return protocol.decodeRequest(encoded);
    }

    /** Returns the reply as the caller of an entity with the given protocol would receive it. */
    public static @Nullable Object roundTripReply(TypeProtocol protocol, Class<?> request, @Nullable Object reply) {
        Cbor encoded = protocol.encodeReply(request, reply);
        MessageLimit.requireFitsConfiguredLimit("the reply to " + WireNames.displayName(request), encoded);
        return protocol.decodeReply(request, encoded).valueEvenIfPartial();
    }

    /** Returns the reply as the caller would receive it, using the reply type that the request class declares. */
    public static @Nullable Object roundTripReply(Class<?> request, @Nullable Object reply) {
        JavaType type = RequestTypes.resolveReplyType(WireCodec.typeFactory().constructType(request));
        return roundTrip(type, reply, "the reply to " + WireNames.displayName(request));
    }

    private static @Nullable Object roundTrip(JavaType type, @Nullable Object value, String description) {
        new SchemaDescriber(description).describe(type, description);
        TypeCodec codec = TypeCodec.of(type, description);
        Cbor encoded = codec.encode(value);
        MessageLimit.requireFitsConfiguredLimit(description, encoded);
        return codec.decode(encoded);
    }
}
