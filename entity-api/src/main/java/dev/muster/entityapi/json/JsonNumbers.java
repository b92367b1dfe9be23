package dev.muster.entityapi.json;

import dev.muster.entityapi.schema.ValueShape.Scalar;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Converts JSON numbers to Java's number types, and refuses those that do not fit. */
final class JsonNumbers {
    /** Arithmetic on a number such as {@code 1e999999999} would occupy an entity for hours. */
    private static final int MAX_SCALE = 1000;

    /** An exponent must not turn a few characters into a large integer. This still covers 128 bits. */
    private static final int MAX_INTEGER_EXPONENT = 40;

    private static final Pattern NUMBER = Pattern.compile("-?(?:0|[1-9][0-9]*+)(?:\\.[0-9]++)?(?:[eE][+-]?[0-9]++)?");
    private static final Set<String> NON_FINITE = Set.of("NaN", "Infinity", "-Infinity");

    private JsonNumbers() {}

    /** Reads a {@code byte}, {@code short}, {@code int} or {@code long}. Only the last may be given as a string. */
    static long toLong(Scalar type, @Nullable Object value, JsonPath path) {
        long max = switch (type) {
            case BYTE -> Byte.MAX_VALUE;
            case SHORT -> Short.MAX_VALUE;
            case INT -> Integer.MAX_VALUE;
            default -> Long.MAX_VALUE;
        };
        if (type != Scalar.LONG && !(value instanceof JsonTree.NumberText)) {
            throw JsonTree.wrongType(path, "an integer", value);
        }
        BigInteger integer = requireInteger(parse(value, "an integer", true, path), path);
        if (integer.bitLength() >= Long.SIZE || integer.longValue() > max || integer.longValue() < -max - 1) {
            throw new InvalidJsonException(path, "must be between " + (-max - 1) + " and " + max);
        }
        return integer.longValue();
    }

    /** Reads an integer. The limits on its length apply to a request, but not to a reply. */
    static BigInteger toBigInteger(@Nullable Object value, boolean isRequest, JsonPath path) {
        BigDecimal number = parse(value, "an integer", isRequest, path);
        if (number.scale() < -MAX_INTEGER_EXPONENT || number.scale() > MAX_SCALE) {
            throw new InvalidJsonException(path, "must be written in full, without such a large exponent");
        }
        return requireInteger(number, path);
    }

    private static BigInteger requireInteger(BigDecimal number, JsonPath path) {
        try {
            return number.toBigIntegerExact();
        } catch (ArithmeticException hasFraction) {
            throw new InvalidJsonException(path, "must be an integer, had a fraction");
        }
    }

    /** Reads a decimal. The limits on its length and exponent apply to a request, but not to a reply. */
    static BigDecimal toBigDecimal(@Nullable Object value, boolean isRequest, JsonPath path) {
        return parse(value, "a number", isRequest, path);
    }

    /** Reads a {@code float} or a {@code double}, rounded to the nearest value of that type. */
    static double toFloatingPoint(Scalar type, @Nullable Object value, boolean allowsNonFinite, JsonPath path) {
        if (allowsNonFinite && value instanceof String text && NON_FINITE.contains(text)) {
            return Double.parseDouble(text);
        }
        if (!(value instanceof JsonTree.NumberText number)) {
            throw JsonTree.wrongType(path, "a number", value);
        }
        boolean isZero = toBigDecimal(number, true, path).signum() == 0;
        double rounded = type == Scalar.FLOAT ? Float.parseFloat(number.text()) : Double.parseDouble(number.text());
        if (Double.isInfinite(rounded) || (rounded == 0 && !isZero)) {
            throw new InvalidJsonException(
                    path, "is out of range for a " + (type == Scalar.FLOAT ? "float" : "double"));
        }
        return rounded;
    }

    private static BigDecimal parse(@Nullable Object value, String expected, boolean isLimited, JsonPath path) {
        String text;
        if (value instanceof JsonTree.NumberText number) {
            text = number.text();
        } else if (value instanceof String quoted && NUMBER.matcher(quoted).matches()) {
            text = quoted;
        } else {
            throw JsonTree.wrongType(path, expected, value);
        }
        if (isLimited && text.length() > JsonTree.MAX_NUMBER_CHARS) {
            throw new InvalidJsonException(path, "must have at most " + JsonTree.MAX_NUMBER_CHARS + " characters");
        }
        try {
            BigDecimal decimal = new BigDecimal(text);
            if (!isLimited || Math.abs((long) decimal.scale()) <= MAX_SCALE) {
                return decimal;
            }
        } catch (NumberFormatException exponentOverflows) {
            // Reported below.
        }
        throw new InvalidJsonException(path, "must have an exponent between -" + MAX_SCALE + " and " + MAX_SCALE);
    }
}
