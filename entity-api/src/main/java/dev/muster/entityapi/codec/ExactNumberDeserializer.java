package dev.muster.entityapi.codec;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.deser.std.NumberDeserializers;
import com.fasterxml.jackson.databind.exc.InvalidFormatException;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.util.TokenBuffer;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Decodes a number only if the target type can represent it exactly, because a component may have had another type when
 * it was stored. For example, 3.0 is accepted as a {@code long}, but 2.75 is rejected, where Jackson would silently
 * read 2.
 */
final class ExactNumberDeserializer extends DelegatingDeserializer {
    private static final long serialVersionUID = 1L;

    private static final Set<Class<?>> INTEGRAL_TYPES = Set.of(
            byte.class,
            Byte.class,
            short.class,
            Short.class,
            int.class,
            Integer.class,
            long.class,
            Long.class,
            BigInteger.class);
    /** Bytes need an extra check because Jackson also accepts unsigned values such as 200. */
    private static final Set<Class<?>> BYTE_TYPES = Set.of(byte.class, Byte.class);

    private static final List<Class<?>> NON_INTEGRAL_TYPES =
            List.of(float.class, Float.class, double.class, Double.class, boolean.class, Boolean.class);

    private final Class<?> type;
    private final boolean isIntegral;
    private final boolean isByte;

    private ExactNumberDeserializer(Class<?> type, JsonDeserializer<?> delegate) {
        super(delegate);
        this.type = type;
        this.isIntegral = INTEGRAL_TYPES.contains(type);
        this.isByte = BYTE_TYPES.contains(type);
    }

    static void registerAll(SimpleModule module) {
        INTEGRAL_TYPES.forEach(type -> register(module, type));
        NON_INTEGRAL_TYPES.forEach(type -> register(module, type));
    }

    @SuppressWarnings("unchecked") // Jackson returned this deserializer for the type
    private static <T> void register(SimpleModule module, Class<T> type) {
        JsonDeserializer<?> delegate = Objects.requireNonNull(NumberDeserializers.find(type, type.getName()));
        module.addDeserializer(type, (JsonDeserializer<? extends T>)
                (JsonDeserializer<?>) new ExactNumberDeserializer(type, delegate));
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> delegate) {
        return new ExactNumberDeserializer(type, delegate);
    }

    @Override
    public Object deserialize(JsonParser in, DeserializationContext context) throws IOException {
        boolean isFloatingPoint = in.currentToken() == JsonToken.VALUE_NUMBER_FLOAT;
        if (!in.currentToken().isNumeric() || (isIntegral && !isFloatingPoint && !isByte)) {
            return super.deserialize(in, context);
        }
        Number stored = in.getNumberValue();
        Object decoded = isIntegral && isFloatingPoint && !in.isNaN()
                ? readIntegralPart(in, context)
                : super.deserialize(in, context);
        if (!isSameValue(stored, decoded)) {
            String component = in.currentName() == null ? "" : in.currentName() + " ";
            throw InvalidFormatException.from(
                    in, component + "is " + stored + ", which " + type.getSimpleName() + " cannot hold", stored, type);
        }
        return decoded;
    }

    private Object readIntegralPart(JsonParser in, DeserializationContext context) throws IOException {
        try (TokenBuffer buffer = context.bufferForInputBuffering(in)) {
            buffer.writeNumber(in.getBigIntegerValue());
            try (JsonParser bufferedParser = buffer.asParserOnFirstToken()) {
                return super.deserialize(bufferedParser, context);
            }
        }
    }

    /** Compares the values by their decimal text, so 0.1 as a {@code float} equals 0.1 as a {@code double}. */
    private static boolean isSameValue(Number stored, Object decoded) {
        if (decoded instanceof Double && (stored instanceof Double || stored instanceof Float)) {
            return true;
        }
        if (decoded instanceof Boolean flag) {
            return stored.doubleValue() == (flag ? 1 : 0);
        }
        Number number = (Number) decoded;
        if (isFinite(stored) && isFinite(number)) {
            return new BigDecimal(stored.toString()).compareTo(new BigDecimal(number.toString())) == 0;
        }
        return !isFinite(stored) && Double.compare(stored.doubleValue(), number.doubleValue()) == 0;
    }

    private static boolean isFinite(Number number) {
        return !(number instanceof Double || number instanceof Float) || Double.isFinite(number.doubleValue());
    }
}
