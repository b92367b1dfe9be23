package dev.muster.runtime.api;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.muster.entityapi.json.JsonCodec;
import dev.muster.entityapi.schema.ValueShape;
import dev.muster.entityapi.schema.ValueShape.Scalar;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/**
 * The JSON Schemas of numbers, strings and times. Where {@link JsonCodec} reads several spellings of a value, such as
 * {@code "1e3"} for a {@code long}, the schema describes the usual one.
 */
final class OpenApiScalars {
    private static final long MAX_SAFE_INTEGER = (1L << 53) - 1;
    private static final String INTEGER = "-?(0|[1-9][0-9]*)";
    private static final String DECIMAL = INTEGER + "(\\.[0-9]+)?([eE][+-]?[0-9]+)?";

    private static final String YEAR = "([0-9]{4}|[+-][0-9]{4,9})";
    private static final String MONTH = "(0[1-9]|1[0-2])";
    private static final String DAY = "(0[1-9]|[12][0-9]|3[01])";
    private static final String TIME = "([01][0-9]|2[0-3]):[0-5][0-9](:[0-5][0-9](\\.[0-9]{1,9})?)?";
    private static final String DATE_TIME = YEAR + "-" + MONTH + "-" + DAY + "T" + TIME;
    private static final String OFFSET = "(Z|[+-][01][0-9]:[0-5][0-9](:[0-5][0-9])?)";
    private static final String AMOUNT = "-?[0-9]+";

    private static final Map<String, String> FORMATS =
            Map.of("Instant", "date-time", "OffsetDateTime", "date-time", "LocalDate", "date");

    /** The standard formats {@code time} and {@code duration} exclude texts that Java writes, such as PT0.5S. */
    private static final Map<String, String> PATTERNS = Map.ofEntries(
            Map.entry("Duration", "-?P(?=.)(#D)?(T(?=.)(#H)?(#M)?(#(\\.[0-9]{1,9})?S)?)?".replace("#", AMOUNT)),
            Map.entry("Period", "-?P(?=.)(#Y)?(#M)?(#W)?(#D)?".replace("#", AMOUNT)),
            Map.entry("LocalDateTime", DATE_TIME),
            Map.entry("LocalTime", TIME),
            Map.entry("OffsetTime", TIME + OFFSET),
            Map.entry("ZonedDateTime", DATE_TIME + OFFSET + "(\\[.+\\])?"),
            Map.entry("Year", "-?[0-9]{1,9}"),
            Map.entry("YearMonth", YEAR + "-" + MONTH),
            Map.entry("MonthDay", "--" + MONTH + "-" + DAY),
            Map.entry("ZoneOffset", OFFSET),
            Map.entry("Currency", "[A-Z]{3}"));

    private OpenApiScalars() {}

    static ObjectNode ofType(String type) {
        return JsonNodeFactory.instance.objectNode().put("type", type);
    }

    private static ObjectNode oneOf(ObjectNode first, ObjectNode second) {
        ObjectNode schema = JsonNodeFactory.instance.objectNode();
        schema.putArray("oneOf").add(first).add(second);
        return schema;
    }

    static ObjectNode orNull(ObjectNode value) {
        ObjectNode schema = JsonNodeFactory.instance.objectNode();
        schema.putArray("anyOf").add(value).add(ofType("null"));
        return schema;
    }

    static ObjectNode ofConstants(List<String> constants) {
        ObjectNode schema = ofType("string");
        if (constants.isEmpty()) {
            schema.putObject("not");
        } else {
            constants.forEach(schema.putArray("enum")::add);
        }
        return schema;
    }

    /** The constants are only examples, because generated clients throw on a value that an {@code enum} omits. */
    static ObjectNode ofExtensibleConstants(List<String> constants) {
        ObjectNode schema = ofType("string")
                .put("description", "One of `" + String.join("`, `", constants) + "`. A later release may add more.");
        constants.forEach(schema.putArray("examples")::add);
        return schema;
    }

    static ObjectNode of(Scalar scalar, boolean isInput) {
        return switch (scalar) {
            case VOID -> ofType("null");
            case BOOLEAN -> ofType("boolean");
            case BYTE -> integer("int32", Byte.MIN_VALUE, Byte.MAX_VALUE);
            case SHORT -> integer("int32", Short.MIN_VALUE, Short.MAX_VALUE);
            case INT -> integer("int32", Integer.MIN_VALUE, Integer.MAX_VALUE);
            case LONG ->
                largeInteger(
                        isInput ? integer("int64", Long.MIN_VALUE, Long.MAX_VALUE) : safeInteger(),
                        integerPattern(Long.MAX_VALUE));
            case BIG_INTEGER -> largeInteger(isInput ? ofType("integer") : safeInteger(), INTEGER);
            case BIG_DECIMAL -> isInput ? oneOf(ofType("number"), matching(DECIMAL)) : matching(DECIMAL);
            case FLOAT ->
                isInput
                        ? number("float").put("minimum", -Float.MAX_VALUE).put("maximum", Float.MAX_VALUE)
                        : orNonFinite(number("float"));
            // The range of a double is implied, and openapi-generator overflows if it is stated.
            case DOUBLE -> isInput ? number("double") : orNonFinite(number("double"));
            case CHARACTER -> matching("[\\u0000-\\uFFFF]");
            case STRING -> ofType("string");
            case UUID -> ofType("string").put("format", "uuid");
            case JSON -> JsonNodeFactory.instance.objectNode().put("description", "Any JSON value.");
            case BYTES -> ofType("string").put("format", "byte").put("contentEncoding", "base64");
        };
    }

    static ObjectNode of(ValueShape.Text text) {
        String type = text.type().getSimpleName();
        ObjectNode schema = PATTERNS.containsKey(type) ? matching(PATTERNS.get(type)) : ofType("string");
        if (FORMATS.containsKey(type)) {
            schema.put("format", FORMATS.get(type));
        }
        schema.putArray("examples").add(JsonCodec.exampleOf(text));
        return schema;
    }

    /** Returns the schema of the decimal texts from {@code -max - 1} to {@code max}. */
    static ObjectNode ofIntegerText(long max) {
        return matching(integerPattern(max));
    }

    /** A number as long as {@code max} is smaller if it has the same first digits, followed by a smaller one. */
    private static String integerPattern(long max) {
        String digits = Long.toString(max);
        StringJoiner magnitudes = new StringJoiner("|").add("[1-9][0-9]{0," + (digits.length() - 2) + "}");
        for (int index = 0; index < digits.length(); index++) {
            int lowest = index == 0 ? 1 : 0;
            int highest = digits.charAt(index) - '0' - 1;
            if (lowest <= highest) {
                magnitudes.add(digits.substring(0, index) + "[" + lowest + "-" + highest + "][0-9]{"
                        + (digits.length() - index - 1) + "}");
            }
        }
        return "(0|-?(" + magnitudes.add(digits) + ")|" + (-max - 1) + ")";
    }

    private static ObjectNode matching(String pattern) {
        return ofType("string").put("pattern", "^" + pattern + "$");
    }

    private static ObjectNode integer(String format, long min, long max) {
        return ofType("integer").put("format", format).put("minimum", min).put("maximum", max);
    }

    private static ObjectNode safeInteger() {
        return integer("int64", -MAX_SAFE_INTEGER, MAX_SAFE_INTEGER);
    }

    private static ObjectNode largeInteger(ObjectNode number, String pattern) {
        return oneOf(number, matching(pattern))
                .put(
                        "description",
                        "An integer. Beyond 2^53 - 1, where JavaScript loses digits, it is sent as a string.");
    }

    private static ObjectNode number(String format) {
        return ofType("number").put("format", format);
    }

    private static ObjectNode orNonFinite(ObjectNode number) {
        return oneOf(number, ofConstants(List.of("NaN", "Infinity", "-Infinity")));
    }
}
