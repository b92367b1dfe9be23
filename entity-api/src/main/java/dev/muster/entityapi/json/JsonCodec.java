package dev.muster.entityapi.json;

import com.fasterxml.jackson.databind.JsonMappingException;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.ExposedShapes;
import dev.muster.entityapi.codec.ForeignSerializers;
import dev.muster.entityapi.codec.JsonDirection;
import dev.muster.entityapi.codec.JsonEncoder;
import dev.muster.entityapi.codec.KotlinInitBlocks;
import dev.muster.entityapi.codec.TypeCodec;
import dev.muster.entityapi.schema.ValueShape;
import dev.muster.membership.wire.InvalidInputException;
import dev.muster.membership.wire.Unicode;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.UnserializableMessage;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Converts the values of one type to and from JSON, with the names under which Muster stores them. Thread safe.
 *
 * <ul>
 *   <li>A record is an object. A component may be null or omitted only if it is an {@code Optional} or is annotated
 *       with {@code @Nullable}; in Kotlin, if it is nullable. A Kotlin property with a default may be omitted.
 *   <li>A subtype of a sealed type has its name in the property {@code "@type"}. If the subtype is an enum, the
 *       constant is in the property {@code "value"}.
 *   <li>A {@code long} or {@code BigInteger} is written as a number if JavaScript can represent it exactly, and
 *       otherwise as a string. A {@code BigDecimal} is always written as a string. All three are read in either form.
 *   <li>Times, UUIDs and enums are strings, and a {@code byte[]} is a Base64 string.
 *   <li>A request cannot contain NaN or an infinity. In a reply, they are strings.
 *   <li>A property that Jackson's annotations hide in a direction is neither written nor read in it.
 * </ul>
 *
 * <p>Input passes through the encoding that nodes exchange, and {@link JsonEncoder} is configured like that encoding, so
 * there is only one mapping of classes.
 */
public final class JsonCodec {
    /** How deeply the objects and arrays of a request may be nested. */
    public static final int MAX_REQUEST_DEPTH = 64;

    /**
     * The sender controls the collisions in a hash table, and Java's tables defend against them only for keys such as
     * strings and numbers. Building another kind can take quadratic time, so the large ones share this limit.
     */
    public static final int MAX_HASHED_ENTRIES = 10_000;

    /** Jackson keeps thousands of the map keys that it has decoded in a symbol table that outlives the request. */
    public static final int MAX_KEY_CHARS = 1000;

    private static final int MAX_REPLY_DEPTH = 100;
    private static final int MAX_REASON_CHARS = 500;

    private static final Map<String, String> EXAMPLES = Map.ofEntries(
            Map.entry("Instant", "2030-01-31T09:30:00Z"),
            Map.entry("Duration", "PT1H30M"),
            Map.entry("LocalDate", "2030-01-31"),
            Map.entry("LocalDateTime", "2030-01-31T09:30:00"),
            Map.entry("LocalTime", "09:30:00"),
            Map.entry("OffsetDateTime", "2030-01-31T09:30:00+01:00"),
            Map.entry("OffsetTime", "09:30:00+01:00"),
            Map.entry("ZonedDateTime", "2030-01-31T09:30:00+01:00[Europe/Paris]"),
            Map.entry("Year", "2030"),
            Map.entry("YearMonth", "2030-01"),
            Map.entry("MonthDay", "--01-31"),
            Map.entry("Period", "P1Y2M3D"),
            Map.entry("ZoneId", "Europe/Paris"),
            Map.entry("ZoneOffset", "+01:00"),
            Map.entry("URI", "https://example.com/"),
            Map.entry("Currency", "EUR"),
            Map.entry("Locale", "en-US"));

    private final TypeCodec codec;
    private final ValueShape stored;

    /** A type may have annotations that rule out only the direction in which it is not used. */
    private final Map<JsonDirection, ValueShape> shapes = new ConcurrentHashMap<>();

    private final KotlinInitBlocks initBlocks;

    public JsonCodec(TypeCodec codec) {
        this.codec = codec;
        this.stored = codec.buildShape();
        this.initBlocks = new KotlinInitBlocks(codec);
    }

    /** Returns a valid text of a type, for messages and schemas. */
    public static String exampleOf(ValueShape.Text text) {
        return Objects.requireNonNull(EXAMPLES.get(text.type().getSimpleName()));
    }

    /** Throws {@link IllegalArgumentException} if the type has an annotation of Jackson that Muster does not apply. */
    public ValueShape shape(JsonDirection direction) {
        return shapes.computeIfAbsent(direction, first -> ExposedShapes.of(stored, direction));
    }

    /** See {@link ForeignSerializers#requireNone}. */
    public void requireNoSerializersIn(Object mapper) {
        ForeignSerializers.requireNone(codec.type(), mapper);
    }

    /** Encodes a value as one line of UTF-8. Throws {@link UnserializableMessage} if it cannot be encoded. */
    public byte[] write(@Nullable Object value, JsonDirection direction) {
        return JsonEncoder.encode(codec, value, direction);
    }

    /** Decodes a request, which must match the type exactly. Throws {@link InvalidJsonException} if it does not. */
    public Object readStrictly(byte[] json) {
        Object value = decode(
                JsonToCbor.convert(shape(JsonDirection.REQUEST), JsonTree.parse(json, MAX_REQUEST_DEPTH), true), true);
        if (value == null) {
            throw new InvalidJsonException(JsonPath.ROOT, "must not be null");
        }
        try {
            initBlocks.run(value);
        } catch (JsonMappingException refused) {
            throw invalidValue(refused);
        }
        return value;
    }

    /** Decodes a reply, which may have unknown or missing components because it may come from another release. */
    public @Nullable Object readLeniently(byte[] json) {
        return decode(
                JsonToCbor.convert(shape(JsonDirection.REPLY), JsonTree.parse(json, MAX_REPLY_DEPTH), false), false);
    }

    /** Runs the application's constructors, and the methods that sets and maps call, which may throw anything. */
    private @Nullable Object decode(Cbor encoded, boolean isRequest) {
        try {
            return isRequest ? codec.decodeInput(encoded) : codec.decodeOutput(encoded);
        } catch (OutOfMemoryError notTheSendersFault) {
            throw notTheSendersFault;
        } catch (Throwable thrown) {
            throw invalidValue(thrown);
        }
    }

    /** Describes what the application's code has thrown for a value, without revealing internals. */
    public InvalidJsonException invalidValue(Throwable thrown) {
        Throwable cause =
                thrown instanceof UnserializableMessage && thrown.getCause() != null ? thrown.getCause() : thrown;
        JsonPath path = JsonPath.ROOT;
        if (cause instanceof JsonMappingException mapping) {
            for (JsonMappingException.Reference step : mapping.getPath()) {
                path = step.getFieldName() == null ? path.element(step.getIndex()) : path.property(step.getFieldName());
            }
            cause = mapping.getCause();
        }
        String reason = cause == null ? null : findReasonForCaller(cause);
        return reason == null
                ? new InvalidJsonException(path, "is not valid", thrown)
                : new InvalidJsonException(path, "is not valid: " + Unicode.abbreviate(reason, MAX_REASON_CHARS));
    }

    /**
     * Returns the reason of a rejection, or of a check in Muster or in the value's own classes. A library that they call, such as
     * {@code URI.create}, may quote a secret in its message, and so may an exception that wraps another.
     */
    private @Nullable String findReasonForCaller(Throwable failure) {
        if (failure instanceof RequestRejected rejected) {
            return rejected.safeMessage();
        } else if (failure instanceof InvalidInputException) {
            return failure.getMessage();
        }
        StackTraceElement[] frames = failure instanceof IllegalArgumentException && failure.getCause() == null
                ? failure.getStackTrace()
                : new StackTraceElement[0];
        return frames.length > 0 && isOwnCode(frames[0]) ? failure.getMessage() : null;
    }

    private boolean isOwnCode(StackTraceElement frame) {
        if (frame.getMethodName().equals("constructor-impl")) {
            return true; // This is the init block of a Kotlin value class, which the declared types may not show.
        }
        String className = frame.getClassName();
        return !className.startsWith("java.")
                && codec.findClasses().stream()
                        .anyMatch(part -> outermostOf(part.getName()).equals(outermostOf(className)));
    }

    private static String outermostOf(String className) {
        int nested = className.indexOf('$');
        return nested < 0 ? className : className.substring(0, nested);
    }
}
