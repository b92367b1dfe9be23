package dev.muster.sharding.schema;

import dev.muster.sharding.schema.Finding.Severity;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Which plain values can be read as values of another type. */
final class Plain {
    private static final int ANY = Integer.MAX_VALUE;

    /** How many bits a whole number of the type may have. */
    private static final Map<String, Integer> WHOLE =
            Map.of("byte", 8, "short", 16, "int", 32, "long", 64, "BigInteger", ANY);

    /** Whole numbers of how many bits the type holds exactly. */
    private static final Map<String, Integer> FRACTIONS = Map.of("float", 24, "double", 53, "BigDecimal", ANY);

    private static final Set<String> TEXTS = Set.of(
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

    private static final Map<String, String> PRIMITIVES = Map.of(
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

    private Plain() {}

    static boolean isOne(String type) {
        String name = primitive(type);
        return isNumber(name) || TEXTS.contains(name) || name.equals("boolean") || name.equals("void");
    }

    static String primitive(String type) {
        return PRIMITIVES.getOrDefault(type, type);
    }

    static boolean isNumber(String primitive) {
        return WHOLE.containsKey(primitive) || FRACTIONS.containsKey(primitive);
    }

    /** How many bits a number of a whole type may have, with its sign. */
    static int bits(String primitive) {
        return WHOLE.getOrDefault(primitive, 0);
    }

    /** How much is lost when values of one type are read as another; empty if nothing. */
    static Optional<Severity> severity(String written, String read) {
        String from = primitive(written);
        String to = primitive(read);
        if (from.equals(to) || from.equals("void")) {
            return Optional.empty();
        }
        if (isNumber(from) && isNumber(to)) {
            return holds(from, to) ? Optional.empty() : Optional.of(Severity.LARGE_NUMBERS);
        }
        if (to.equals("String")) {
            return Optional.empty();
        }
        return Optional.of(from.equals("String") && TEXTS.contains(to) ? Severity.SOME : Severity.ALL);
    }

    private static boolean holds(String from, String to) {
        int bits = WHOLE.getOrDefault(from, ANY);
        if (WHOLE.containsKey(from)) {
            return bits <= WHOLE.getOrDefault(to, FRACTIONS.getOrDefault(to, 0));
        }
        return FRACTIONS.getOrDefault(from, ANY) <= FRACTIONS.getOrDefault(to, 0);
    }
}
