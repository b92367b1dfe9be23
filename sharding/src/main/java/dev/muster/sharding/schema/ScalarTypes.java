package dev.muster.sharding.schema;

import dev.muster.sharding.schema.Incompatibility.Severity;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Which plain values can be read as values of another type. */
final class ScalarTypes {
    private static final int UNLIMITED_BITS = Integer.MAX_VALUE;

    /** How many bits a whole number of the type may have. */
    private static final Map<String, Integer> INTEGRAL_BITS =
            Map.of("byte", 8, "short", 16, "int", 32, "long", 64, "BigInteger", UNLIMITED_BITS);

    /** Whole numbers of how many bits the type holds exactly. */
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

    static String unbox(String typeName) {
        return PRIMITIVE_BY_WRAPPER.getOrDefault(typeName, typeName);
    }

    static boolean isNumber(String unboxedName) {
        return INTEGRAL_BITS.containsKey(unboxedName) || SIGNIFICAND_BITS.containsKey(unboxedName);
    }

    /** How many bits a number of a whole type may have, with its sign. */
    static int integralBits(String unboxedName) {
        return INTEGRAL_BITS.getOrDefault(unboxedName, 0);
    }

    /** How much is lost when values of one type are read as another; empty if nothing. */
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

    private static boolean isWidening(String from, String to) {
        int bits = INTEGRAL_BITS.getOrDefault(from, UNLIMITED_BITS);
        if (INTEGRAL_BITS.containsKey(from)) {
            return bits <= INTEGRAL_BITS.getOrDefault(to, SIGNIFICAND_BITS.getOrDefault(to, 0));
        }
        return SIGNIFICAND_BITS.getOrDefault(from, UNLIMITED_BITS) <= SIGNIFICAND_BITS.getOrDefault(to, 0);
    }
}
