package dev.muster.sharding.codec;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.exc.InputCoercionException;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import dev.muster.sharding.UnserializableMessage;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the values of one type, as {@link WireCodec} says. Keep it: the first value has Jackson look at the type, and the others use
 * what it has found. Thread safe; threads that come first together do that work twice.
 *
 * <p>What is encoded can be decoded: a value beyond a bound of the reader is refused before it is sent or stored.
 */
public final class TypeCodec {
    /** Encoded values up to this size hold no key, text or number that is too long for the reader. */
    private static final int MAX_UNVERIFIED_BYTES = 256;

    private final JavaType type;
    private final String description;
    private volatile @Nullable ObjectWriter writer;
    private volatile @Nullable ObjectReader reader;
    private volatile @Nullable ObjectReader strictReader;

    /** For a type; {@code description} names its values in failures. */
    TypeCodec(JavaType type, String description) {
        this.type = type;
        this.description = description;
    }

    /** For a type that {@link WireCodec#versionedTypeName} accepts. */
    public static TypeCodec of(Class<?> type) {
        return new TypeCodec(WireCodec.typeFactory().constructType(type), type.getSimpleName());
    }

    JavaType type() {
        return type;
    }

    /**
     * Encodes a value.
     *
     * @throws UnserializableMessage when it is beyond a bound, or has a part that cannot be encoded
     */
    public Cbor encode(@Nullable Object value) {
        try {
            byte[] bytes = writer().writeValueAsBytes(value);
            if (bytes.length > WireCodec.MAX_VALUE_BYTES) {
                throw new UnserializableMessage(description + " cannot be encoded: it has " + bytes.length
                        + " bytes, more than the " + WireCodec.MAX_VALUE_BYTES
                        + " that can be sent (muster.largest-message) or stored");
            }
            if (bytes.length > MAX_UNVERIFIED_BYTES) {
                requireWithinReadLimits(bytes);
            }
            return new Cbor(bytes);
        } catch (IOException failure) {
            throw new UnserializableMessage(description + " cannot be encoded: " + messageOf(failure), failure);
        }
    }

    /**
     * Decodes a value, without the components that this release does not know. Null when the bytes say null.
     *
     * @throws UnserializableMessage when they are no value of the type
     */
    public @Nullable Object decode(Cbor encoded) {
        return decode(reader(), encoded);
    }

    /**
     * Decodes a value whole or not at all, as a request must be.
     *
     * @throws ReleaseMismatchException when it is sound, but has something that this release does not know
     */
    @Nullable
    Object decodeStrict(Cbor encoded) {
        try {
            return decode(strictReader(), encoded);
        } catch (UnserializableMessage unreadable) {
            if (isSchemaMismatch(unreadable.getCause())) {
                throw new ReleaseMismatchException(String.valueOf(unreadable.getMessage()), unreadable);
            }
            throw unreadable;
        }
    }

    private @Nullable Object decode(ObjectReader objectReader, Cbor encoded) {
        try {
            return objectReader.readValue(encoded.bytes());
        } catch (IOException failure) {
            throw new UnserializableMessage(description + " cannot be decoded: " + messageOf(failure), failure);
        }
    }

    /** Whether a value could be read, but is none of its type: an enum constant, a member of a family, a component, a number that is too large. */
    private static boolean isSchemaMismatch(@Nullable Throwable failure) {
        return failure instanceof MismatchedInputException
                || failure instanceof InputCoercionException
                || (failure instanceof JsonMappingException && failure.getCause() instanceof InputCoercionException);
    }

    private static @Nullable String messageOf(IOException failure) {
        return failure instanceof JsonProcessingException cached ? cached.getOriginalMessage() : failure.getMessage();
    }

    /** Reads every token as {@link #decode} would; Jackson's writer bounds the depth only. */
    private static void requireWithinReadLimits(byte[] bytes) throws IOException {
        try (JsonParser in = WireCodec.MAPPER.createParser(bytes)) {
            for (JsonToken token = in.nextToken(); token != null; token = in.nextToken()) {
                if (token == JsonToken.VALUE_STRING) {
                    in.getText();
                } else if (token.isNumeric()) {
                    in.getNumberValue();
                }
            }
        }
    }

    private ObjectWriter writer() {
        ObjectWriter cached = writer;
        if (cached == null) {
            cached = WireCodec.MAPPER.writerFor(type);
            writer = cached;
        }
        return cached;
    }

    private ObjectReader reader() {
        ObjectReader cached = reader;
        if (cached == null) {
            cached = WireCodec.MAPPER.readerFor(type);
            reader = cached;
        }
        return cached;
    }

    private ObjectReader strictReader() {
        ObjectReader cached = strictReader;
        if (cached == null) {
            cached = reader().withHandler(new UnknownComponentHandler());
            strictReader = cached;
        }
        return cached;
    }
}
