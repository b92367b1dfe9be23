package dev.muster.sharding.schema;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * A type as a line of a protocol names it, such as {@code Map<String, Item[]>}.
 *
 * @param name the name without arguments; {@value #ARRAY} for an array, whose argument is the type of its elements
 * @param nullability what a Kotlin property declares; it is not part of the type's identity or text
 */
record TypeUse(String name, List<TypeUse> arguments, Nullability nullability) {
    private static final String ARRAY = "[]";
    private static final Set<String> SEQUENCES = Set.of("List", "Set", "SortedSet", "Collection", ARRAY);
    private static final Set<String> MAPS = Set.of("Map", "SortedMap");

    TypeUse {
        arguments = List.copyOf(arguments);
    }

    enum Nullability {
        UNSPECIFIED,
        /** Written {@code String?}: the value may be null. */
        NULLABLE,
        /** Written {@code String!}: the reader fails if the value is null or missing. */
        REQUIRED
    }

    TypeUse(String name, List<TypeUse> arguments) {
        this(name, arguments, Nullability.UNSPECIFIED);
    }

    static TypeUse parse(String text) {
        String trimmed = text.strip();
        if (trimmed.endsWith("?") || trimmed.endsWith("!")) {
            TypeUse type = parse(trimmed.substring(0, trimmed.length() - 1));
            return new TypeUse(
                    type.name(), type.arguments(), trimmed.endsWith("?") ? Nullability.NULLABLE : Nullability.REQUIRED);
        }
        if (trimmed.endsWith(ARRAY)) {
            return new TypeUse(ARRAY, List.of(parse(trimmed.substring(0, trimmed.length() - ARRAY.length()))));
        }
        int open = trimmed.indexOf('<');
        if (open < 0 || !trimmed.endsWith(">")) {
            return new TypeUse(trimmed, List.of());
        }
        List<TypeUse> arguments = split(trimmed.substring(open + 1, trimmed.length() - 1)).stream()
                .map(TypeUse::parse)
                .toList();
        return new TypeUse(trimmed.substring(0, open), arguments);
    }

    /** The parts between commas that are not within angle brackets. */
    static List<String> split(String text) {
        List<String> parts = new ArrayList<>();
        int depth = 0;
        int begin = 0;
        for (int index = 0; index < text.length(); index++) {
            char letter = text.charAt(index);
            if (letter == '<') {
                depth++;
            } else if (letter == '>') {
                depth--;
            } else if (letter == ',' && depth == 0) {
                parts.add(text.substring(begin, index).strip());
                begin = index + 1;
            }
        }
        String last = text.substring(begin).strip();
        if (!last.isEmpty()) {
            parts.add(last);
        }
        return parts;
    }

    /** Whether it is a list, a set or an array; an array of bytes is not, as it is stored as one value. */
    boolean isSequence() {
        return SEQUENCES.contains(name) && arguments.size() == 1 && !isBytes();
    }

    boolean isBytes() {
        return isArray() && arguments.get(0).name().equals("byte");
    }

    boolean isMap() {
        return MAPS.contains(name) && arguments.size() == 2;
    }

    boolean isArray() {
        return name.equals(ARRAY);
    }

    boolean isNullable() {
        return nullability == Nullability.NULLABLE;
    }

    boolean isRequired() {
        return nullability == Nullability.REQUIRED;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof TypeUse that && name.equals(that.name) && arguments.equals(that.arguments);
    }

    @Override
    public int hashCode() {
        return 31 * name.hashCode() + arguments.hashCode();
    }

    @Override
    public String toString() {
        if (isArray()) {
            return arguments.get(0) + ARRAY;
        }
        return arguments.isEmpty()
                ? name
                : name + "<"
                        + String.join(
                                ", ", arguments.stream().map(TypeUse::toString).toList()) + ">";
    }
}
