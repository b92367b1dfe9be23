package dev.muster.entityapi.schema;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * A reference to a type in a protocol line, such as {@code Map<String, Item[]>}.
 *
 * @param name the name without type arguments; {@value #ARRAY} for an array, whose only argument is its element type
 * @param nullability the nullability that a Kotlin property declares; ignored by {@code equals} and {@code toString}
 * @param key the name with its {@linkplain Namesakes number}, if it has one; ignored likewise
 */
record SchemaType(String name, List<SchemaType> arguments, Nullability nullability, String key) {
    private static final String ARRAY = "[]";
    private static final Set<String> SEQUENCE_NAMES = Set.of("List", "Set", "SortedSet", "Collection", ARRAY);
    private static final Set<String> MAP_NAMES = Set.of("Map", "SortedMap");

    SchemaType {
        arguments = List.copyOf(arguments);
    }

    enum Nullability {
        UNSPECIFIED,
        /** Written {@code String?}: the value may be null. */
        NULLABLE,
        /** Written {@code String!}: the reader fails if the value is null or missing. */
        REQUIRED
    }

    SchemaType(String key, List<SchemaType> arguments) {
        this(Namesakes.withoutNumbers(key), arguments, Nullability.UNSPECIFIED, key);
    }

    static SchemaType parse(String text) {
        String trimmed = text.strip();
        if (trimmed.endsWith("?") || trimmed.endsWith("!")) {
            SchemaType type = parse(trimmed.substring(0, trimmed.length() - 1));
            return new SchemaType(
                    type.name(),
                    type.arguments(),
                    trimmed.endsWith("?") ? Nullability.NULLABLE : Nullability.REQUIRED,
                    type.key());
        }
        if (trimmed.endsWith(ARRAY)) {
            return new SchemaType(ARRAY, List.of(parse(trimmed.substring(0, trimmed.length() - ARRAY.length()))));
        }
        int open = trimmed.indexOf('<');
        if (open < 0 || !trimmed.endsWith(">")) {
            return new SchemaType(trimmed, List.of());
        }
        List<SchemaType> arguments = splitTopLevel(trimmed.substring(open + 1, trimmed.length() - 1)).stream()
                .map(SchemaType::parse)
                .toList();
        return new SchemaType(trimmed.substring(0, open), arguments);
    }

    /** Splits text at the commas that are outside angle brackets. */
    static List<String> splitTopLevel(String text) {
        List<String> parts = new ArrayList<>();
        int depth = 0;
        int start = 0;
        for (int index = 0; index < text.length(); index++) {
            char character = text.charAt(index);
            if (character == '<') {
                depth++;
            } else if (character == '>') {
                depth--;
            } else if (character == ',' && depth == 0) {
                parts.add(text.substring(start, index).strip());
                start = index + 1;
            }
        }
        String last = text.substring(start).strip();
        if (!last.isEmpty()) {
            parts.add(last);
        }
        return parts;
    }

    /**
     * Returns whether this is a collection or an array. A byte array does not count, because it is encoded as a single
     * value.
     */
    boolean isSequence() {
        return SEQUENCE_NAMES.contains(name) && arguments.size() == 1 && !isByteArray();
    }

    boolean isSet() {
        return isSequence() && name.endsWith("Set");
    }

    boolean isSortedSet() {
        return isSequence() && name.equals("SortedSet");
    }

    boolean isByteArray() {
        return isArray() && arguments.get(0).name().equals("byte");
    }

    boolean isCharArray() {
        return isArray() && arguments.get(0).name().equals("char");
    }

    boolean isMap() {
        return MAP_NAMES.contains(name) && arguments.size() == 2;
    }

    /** Returns whether this is a sequence or a map, which is no value without elements. */
    boolean isCollection() {
        return (isSequence() && !isCharArray()) || isMap();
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
        return other instanceof SchemaType that && name.equals(that.name) && arguments.equals(that.arguments);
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
                                ", ",
                                arguments.stream().map(SchemaType::toString).toList()) + ">";
    }
}
