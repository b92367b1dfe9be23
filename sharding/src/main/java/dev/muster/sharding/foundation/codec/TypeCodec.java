package dev.muster.sharding.foundation.codec;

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
import dev.muster.sharding.foundation.schema.ValueShape;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the values of one type in the format of {@link WireCodec}. Instances should be reused, because
 * Jackson introspects the type on first use and the result is cached. Thread safe; threads that race on first use
 * repeat that work.
 *
 * <p>A value that exceeds a limit of the parser is rejected before it is sent or stored. {@link #encodeForStorage} also
 * rejects one that would not be read back whole.
 */
public final class TypeCodec {
    /** A value up to this size cannot contain a key, string or number that exceeds the limits of the parser. */
    private static final int MAX_UNVERIFIED_BYTES = 256;

    private final JavaType type;
    private final String description;
    private volatile @Nullable ObjectWriter writer;
    private volatile @Nullable ObjectReader reader;
    private volatile @Nullable ObjectReader strictReader;
    private volatile @Nullable ReadBackCheck readBackCheck;
    private volatile @Nullable ValueShape shape;

    /** Creates a codec; {@code description} identifies its values in error messages. */
    TypeCodec(JavaType type, String description) {
        this.type = type;
        this.description = description;
    }

    /** Creates a codec for a type that {@link WireCodec#versionedTypeName} accepts. */
    public static TypeCodec of(Class<?> type) {
        return new TypeCodec(WireCodec.typeFactory().constructType(type), type.getSimpleName());
    }

    /** Creates a codec for a request to entities of a class. */
    public static TypeCodec ofRequest(Class<?> entityClass, Class<?> request) {
        return new TypeCodec(RequestTypes.resolveRequestType(request, entityClass), WireNames.displayName(request));
    }

    /** Creates a codec for the replies to a request to entities of a class. */
    public static TypeCodec ofReply(Class<?> entityClass, Class<?> request) {
        return new TypeCodec(
                RequestTypes.resolveReplyType(RequestTypes.resolveRequestType(request, entityClass)),
                "the reply to " + WireNames.displayName(request));
    }

    /** Creates a codec for a generic type; {@code description} identifies its values in error messages. */
    public static TypeCodec of(JavaType type, String description) {
        return new TypeCodec(type, description);
    }

    /**
     * Builds the shape of the values.
     *
     * @throws IllegalArgumentException if the type cannot be serialized
     */
    public ValueShape buildShape() {
        return ShapeBuilder.shapeOf(type, description);
    }

    /** Parses encoded bytes, and pairs them with the shape of this codec's values. */
    StoredPart parse(Cbor encoded) {
        ValueShape cached = shape;
        if (cached == null) {
            synchronized (this) { // Records are compared by the identity of their shapes.
                cached = shape == null ? buildShape() : shape;
                shape = cached;
            }
        }
        return StoredPart.of(cached, WireCodec.readTree(encoded.bytes()));
    }

    /** Describes the type and the types that it contains. Fails like {@link #buildShape}. */
    public String describeSchema() {
        SchemaDescriber describer = new SchemaDescriber("");
        return describer.describe(type, description) + "\n" + String.join("\n", describer.comparableLines());
    }

    JavaType type() {
        return type;
    }

    /**
     * Encodes a value.
     *
     * @throws UnserializableMessage if the value exceeds a limit or contains something that cannot be encoded
     */
    public Cbor encode(@Nullable Object value) {
        return encode(value, MAX_UNVERIFIED_BYTES);
    }

    /**
     * Encodes a value that is going to be stored.
     *
     * @throws UnserializableMessage if {@link #encode} would, or if decoding would fail or lose data
     */
    public Cbor encodeForStorage(@Nullable Object value) {
        Cbor encoded = encode(value, Integer.MAX_VALUE); // The check below covers the limits of the parser.
        try {
            if (!readBackCheck().isCertainlyReadable(value)) {
                requireReadBackWhole(encoded);
            }
            return encoded;
        } catch (IOException overLimit) {
            throw new UnserializableMessage(description + " cannot be encoded: " + messageOf(overLimit), overLimit);
        } catch (ReadBackCheck.DataLossException loss) {
            throw new UnserializableMessage(description + " would not be read back whole: " + loss.getMessage(), loss);
        } catch (RuntimeException unreadable) {
            throw new UnserializableMessage(
                    description + " cannot be decoded once it is stored: " + DecodeFailures.describe(unreadable),
                    unreadable);
        }
    }

    /** Elements of different classes, which an unchecked cast can put in one set or map, may be decoded as equal. */
    private void requireReadBackWhole(Cbor encoded) throws IOException, ReadBackCheck.DataLossException {
        int tokens = readAllTokens(encoded.bytes());
        if (readAllTokens(encode(decode(encoded), Integer.MAX_VALUE).bytes()) < tokens) {
            throw new ReadBackCheck.DataLossException(
                    "decoding drops a part of it, such as an element or a key of the wrong class");
        }
    }

    private Cbor encode(@Nullable Object value, int maxUnverifiedBytes) {
        try {
            byte[] bytes = writer().writeValueAsBytes(GenericRoot.wrap(type, value));
            if (bytes.length > WireCodec.MAX_VALUE_BYTES) {
                throw new UnserializableMessage(description + " cannot be encoded: it has " + bytes.length
                        + " bytes, more than the " + WireCodec.MAX_VALUE_BYTES
                        + " that can be sent (muster.largest-message) or stored");
            }
            if (bytes.length > maxUnverifiedBytes) {
                readAllTokens(bytes);
            }
            return new Cbor(bytes);
        } catch (IOException failure) {
            throw new UnserializableMessage(description + " cannot be encoded: " + messageOf(failure), failure);
        }
    }

    /**
     * Decodes a value, and ignores components that this release does not have. Returns null if the bytes encode null.
     *
     * @throws UnserializableMessage if the bytes are not a value of this type
     */
    public @Nullable Object decode(Cbor encoded) {
        return decode(reader(), encoded);
    }

    /** Returns whether a value equals the one that the bytes encode, whatever the order of its sets and maps. */
    boolean encodesTo(Object value, Cbor encoded) {
        return CanonicalEncoding.encode(this, value)
                .equals(CanonicalEncoding.encode(this, Objects.requireNonNull(decode(encoded))));
    }

    /** Returns whether the bytes can be decoded to a value other than null, in which every set keeps its elements. */
    boolean isDecodable(Cbor encoded) {
        try {
            return decode(MergeDetector.readerFor(type), encoded) != null;
        } catch (UnserializableMessage unreadable) {
            return false;
        }
    }

    /**
     * Decodes a value without dropping any data, which is required for requests.
     *
     * @throws ReleaseMismatchException if the value is well formed but contains something that this release does not
     *     have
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

    /**
     * Returns whether the bytes were well formed but did not match the type: an unknown enum constant, sealed subtype
     * or component, or a number that is too large.
     */
    private static boolean isSchemaMismatch(@Nullable Throwable failure) {
        return failure instanceof MismatchedInputException
                || failure instanceof InputCoercionException
                || (failure instanceof JsonMappingException && failure.getCause() instanceof InputCoercionException);
    }

    private static @Nullable String messageOf(IOException failure) {
        return failure instanceof JsonProcessingException cached ? cached.getOriginalMessage() : failure.getMessage();
    }

    /**
     * Reads every token as {@link #decode} would, and returns their number. This enforces the limits of the parser,
     * because Jackson's writer limits only the nesting depth.
     */
    private static int readAllTokens(byte[] bytes) throws IOException {
        int count = 0;
        try (JsonParser in = WireCodec.MAPPER.createParser(bytes)) {
            for (JsonToken token = in.nextToken(); token != null; token = in.nextToken()) {
                if (token == JsonToken.VALUE_STRING) {
                    in.getText();
                } else if (token.isNumeric()) {
                    in.getNumberValue();
                }
                count++;
            }
        }
        return count;
    }

    private ReadBackCheck readBackCheck() {
        ReadBackCheck cached = readBackCheck;
        if (cached == null) {
            cached = new ReadBackCheck(type);
            readBackCheck = cached;
        }
        return cached;
    }

    private ObjectWriter writer() {
        ObjectWriter cached = writer;
        if (cached == null) {
            cached = Mappers.of(type).wire().writerFor(GenericRoot.declaredType(type));
            writer = cached;
        }
        return cached;
    }

    private ObjectReader reader() {
        ObjectReader cached = reader;
        if (cached == null) {
            cached = Mappers.of(type).wire().readerFor(type);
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
