package dev.muster.sharding.cluster.release;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A type that a generator has drawn. Components, records and constants keep their ids through every change, so a value
 * can be compared across releases without relying on names.
 *
 * @param name the Java name of a scalar or of a map's key, or the simple name of a declared type
 * @param fields the components of a record, the members of a sealed type, the constants of an enum, or the content
 */
record DrawnType(Kind kind, int id, String name, List<Field> fields, List<String> dropped) {
    static final List<String> SCALARS = List.of(
            "int",
            "long",
            "double",
            "boolean",
            "Integer",
            "Long",
            "Double",
            "Boolean",
            "String",
            "String",
            "BigDecimal",
            "BigInteger",
            "UUID",
            "Instant",
            "LocalDate",
            "OptionalLong",
            "byte[]");

    enum Kind {
        SCALAR,
        OPTIONAL,
        LIST,
        SET,
        ARRAY,
        MAP,
        BOX,
        ENUM,
        RECORD,
        SEALED
    }

    record Field(int id, String name, String wireName, DrawnType type) {
        Field withType(DrawnType other) {
            return new Field(id, name, wireName, other);
        }
    }

    static DrawnType scalar(String name) {
        return new DrawnType(Kind.SCALAR, 0, name, List.of(), List.of());
    }

    DrawnType in(Kind container, String key) {
        return new DrawnType(container, 0, key, List.of(new Field(0, "", "", boxed())), List.of());
    }

    DrawnType withFields(List<Field> others) {
        return new DrawnType(kind, id, name, List.copyOf(others), dropped);
    }

    DrawnType content() {
        return fields.get(0).type();
    }

    boolean isPrimitive() {
        return kind == Kind.SCALAR && name.matches("[a-z]+");
    }

    boolean isOptional() {
        return kind == Kind.OPTIONAL || name.equals("OptionalLong");
    }

    DrawnType boxed() {
        return isPrimitive()
                ? scalar(name.equals("int") ? "Integer" : Character.toUpperCase(name.charAt(0)) + name.substring(1))
                : this;
    }

    /** Returns this type and all types in it. */
    Stream<DrawnType> parts() {
        return Stream.concat(
                Stream.of(this), fields.stream().flatMap(field -> field.type().parts()));
    }

    /** Returns a copy in which the declared type with the id of {@code changed} is that type. */
    DrawnType replace(DrawnType changed) {
        return id == changed.id
                ? changed
                : withFields(fields.stream()
                        .map(field -> field.withType(field.type().replace(changed)))
                        .toList());
    }

    /** Each declared type has a class of its own around it, so that several can have one name. */
    String toJava(String prefix) {
        return switch (kind) {
            case SCALAR -> name;
            case OPTIONAL -> "Optional<" + content().toJava(prefix) + ">";
            case LIST -> "List<" + content().toJava(prefix) + ">";
            case SET -> "Set<" + content().toJava(prefix) + ">";
            case ARRAY -> content().toJava(prefix) + "[]";
            case MAP -> "Map<" + name + ", " + content().toJava(prefix) + ">";
            case BOX -> "DrawnLineage.Box<" + content().toJava(prefix) + ">";
            case ENUM, RECORD, SEALED -> prefix + id + "." + name;
        };
    }

    /** Returns the source of the declared types in this one. */
    String declareAll(String prefix) {
        Map<Integer, String> parents = new HashMap<>();
        parts().filter(part -> part.kind == Kind.SEALED)
                .forEach(parent ->
                        parent.fields.forEach(member -> parents.put(member.type().id, parent.toJava(prefix))));
        return parts().filter(part -> part.id != 0)
                .distinct()
                .map(part ->
                        "interface " + prefix + part.id + " { " + part.declare(prefix, parents.get(part.id)) + " }\n")
                .collect(Collectors.joining());
    }

    private String declare(String prefix, String parent) {
        String body = fields.stream()
                .map(field -> kind == Kind.ENUM
                        ? field.name()
                        : (field.wireName().equals(field.name()) ? "" : "@Wire(\"" + field.wireName() + "\") ")
                                + field.type().toJava(prefix)
                                + (kind == Kind.RECORD ? " " + field.name() : ""))
                .collect(Collectors.joining(", "));
        String drop = dropped.isEmpty() ? "" : "@Wire(dropped = {\"" + String.join("\", \"", dropped) + "\"}) ";
        return switch (kind) {
            case ENUM -> "enum " + name + " { " + body + " }";
            case SEALED -> "sealed interface " + name + " permits " + body + " {}";
            default ->
                drop + "record " + name + "(" + body + ")" + (parent == null ? "" : " implements " + parent) + " {}";
        };
    }
}
