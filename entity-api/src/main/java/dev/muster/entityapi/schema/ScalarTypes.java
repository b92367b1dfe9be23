package dev.muster.entityapi.schema;

import dev.muster.entityapi.schema.Incompatibility.Severity;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The rules for reading a value of one scalar type, such as a number or a string, as another scalar type. */
final class ScalarTypes {
    private static final int UNLIMITED_BITS = Integer.MAX_VALUE;

    /** The width in bits of each integral type. */
    private static final Map<String, Integer> INTEGRAL_BITS =
            Map.of("byte", 8, "short", 16, "int", 32, "long", 64, "BigInteger", UNLIMITED_BITS);

    /** For each fractional type, the width in bits of the integers that it represents exactly. */
    private static final Map<String, Integer> SIGNIFICAND_BITS =
            Map.of("float", 24, "double", 53, "BigDecimal", UNLIMITED_BITS);

    private static final Set<String> TEXT_TYPES = Set.of(
            "String",
            "char",
            "UUID",
            "Instant",
            "Duration",
            "LocalDate",
            "LocalDateTime",
            "LocalTime",
            "OffsetDateTime",
            "OffsetTime",
            "ZonedDateTime",
            "Year",
            "YearMonth",
            "MonthDay",
            "Period",
            "ZoneId",
            "ZoneOffset",
            "URI",
            "Currency",
            "Locale");

    private static final Map<String, String> PRIMITIVE_BY_WRAPPER = Map.of(
            "Byte",
            "byte",
            "Short",
            "short",
            "Integer",
            "int",
            "Long",
            "long",
            "Float",
            "float",
            "Double",
            "double",
            "Boolean",
            "boolean",
            "Character",
            "char",
            "Void",
            "void");

    private ScalarTypes() {}

    static boolean isScalar(String typeName) {
        String name = unbox(typeName);
        return isNumber(name) || TEXT_TYPES.contains(name) || name.equals("boolean") || name.equals("void");
    }

    static boolean isPrimitive(String typeName) {
        return PRIMITIVE_BY_WRAPPER.containsValue(typeName);
    }

    static String unbox(String typeName) {
        return PRIMITIVE_BY_WRAPPER.getOrDefault(typeName, typeName);
    }

    static boolean isNumber(String unboxedName) {
        return INTEGRAL_BITS.containsKey(unboxedName) || SIGNIFICAND_BITS.containsKey(unboxedName);
    }

    /** Returns the width of an integral type including the sign bit, or 0 for any other type. */
    static int integralBits(String unboxedName) {
        return INTEGRAL_BITS.getOrDefault(unboxedName, 0);
    }

    /** Returns which values cannot be read when one type is decoded as another; empty if all can. */
    static Optional<Severity> conversionLoss(String writtenType, String readType) {
        String from = unbox(writtenType);
        String to = unbox(readType);
        if (from.equals(to) || from.equals("void")) {
            return Optional.empty();
        }
        if (isNumber(from) && isNumber(to)) {
            return isWidening(from, to) ? Optional.empty() : Optional.of(Severity.NUMERIC_NARROWING);
        }
        if (to.equals("String")) {
            return Optional.empty();
        }
        return Optional.of(
                from.equals("String") && TEXT_TYPES.contains(to) ? Severity.SOME_VALUES : Severity.ALL_VALUES);
    }

    /** Returns whether only the written type has null, which would be read as zero, or infinity. */
    static boolean lacksSpecialValue(String writtenType, String readType) {
        return (isPrimitive(readType) && !isPrimitive(writtenType))
                || (readType.equals("BigDecimal") && List.of("float", "double").contains(unbox(writtenType)));
    }

    private static boolean isWidening(String from, String to) {
        int bits = INTEGRAL_BITS.getOrDefault(from, UNLIMITED_BITS);
        if (INTEGRAL_BITS.containsKey(from)) {
            return bits <= INTEGRAL_BITS.getOrDefault(to, SIGNIFICAND_BITS.getOrDefault(to, 0));
        }
        return SIGNIFICAND_BITS.getOrDefault(from, UNLIMITED_BITS) <= SIGNIFICAND_BITS.getOrDefault(to, 0);
    }
}
