package dev.muster.sharding.cluster.release;

import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A type that a generator has drawn. Components, records and constants keep their ids through every change, so a value
 * can be compared across releases without relying on names.
 *
 * @param name the Java name of a scalar or of a map's key, or the simple name of a declared type
 * @param fields the components of a record, the members of a sealed type, the constants of an enum, or the content
 * @param dropped the names that a record declares as dropped, or the numbers that a message reserves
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
        SEALED,
        MESSAGE,
        /** An enum in a Protobuf message. */
        MESSAGE_ENUM
    }

    record Field(int id, String name, String wireName, DrawnType type) {
        Field withType(DrawnType other) {
            return new Field(id, name, wireName, other);
        }

        /** The id decides, so that a collection is nullable in each release or in none. */
        boolean isNullableCollection() {
            return id % 3 == 0
                    && EnumSet.of(Kind.LIST, Kind.SET, Kind.ARRAY, Kind.MAP).contains(type.kind());
        }

        String nullability() {
            return isNullableCollection() ? "@DrawnLineage.Nullable " : "";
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

    /** The id decides the form of a record, so that the form is the same in each release. */
    boolean isBean() {
        return kind == Kind.RECORD && id % 4 == 1;
    }

    /** A member of a sealed type cannot have a conversion. */
    boolean isConverted() {
        return kind == Kind.RECORD && id % 4 == 2 && !name.startsWith("Member");
    }

    /** Returns the expressions that declare the conversions of the types in this one. */
    Stream<String> conversions(String prefix) {
        return parts().filter(DrawnType::isConverted).distinct().map(part -> part.toJava(prefix) + ".conversion()");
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
            case ENUM, RECORD, SEALED, MESSAGE, MESSAGE_ENUM -> prefix + id + "." + name;
        };
    }

    /** Returns the source of the declared types in this one. */
    String declareAll(String prefix) {
        Map<Integer, String> parents = new HashMap<>();
        parts().filter(part -> part.kind == Kind.SEALED)
                .forEach(parent ->
                        parent.fields.forEach(member -> parents.put(member.type().id, parent.toJava(prefix))));
        return parts().filter(part -> part.id != 0 && part.kind != Kind.MESSAGE_ENUM)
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
                                + field.nullability()
                                + field.type().toJava(prefix)
                                + (kind == Kind.RECORD ? " " + field.name() : ""))
                .collect(Collectors.joining(", "));
        String drop = dropped.isEmpty() ? "" : "@Wire(dropped = {\"" + String.join("\", \"", dropped) + "\"}) ";
        return switch (kind) {
            case ENUM -> "enum " + name + " { " + body + " }";
            case MESSAGE -> declareMessage(prefix);
            case SEALED -> "sealed interface " + name + " permits " + body + " {}";
            default -> {
                String supertypes = parent == null ? "" : " implements " + parent;
                if (isBean()) {
                    yield drop + "@WireBean final class " + name + supertypes + " { " + declareProperties(prefix)
                            + " }";
                } else if (isConverted()) {
                    yield "final class " + name + " { " + declareConversion(prefix, body) + " }";
                }
                yield drop + "record " + name + "(" + body + ")" + supertypes + " {}";
            }
        };
    }

    private String declareMessage(String prefix) {
        return """
    public final class SELF extends DrawnMessage { // FIELDS
        private static final SELF EMPTY = new SELF(emptyOf("SCHEMA"));
        SELF(DynamicMessage content) { super(content); }
        public static SELF getDefaultInstance() { return EMPTY; }
        protected DrawnMessage wrap(DynamicMessage content) { return new SELF(content); }
    }""".replace("SELF", name)
                .replace("FIELDS", join(", ", field -> field.type().toJava(prefix) + " " + field.name()))
                .replace("SCHEMA", DrawnProtobuf.schemaOf(this, prefix));
    }

    private String declareProperties(String prefix) {
        String properties = join("", field -> """
    HIDING private TYPE NAME;
    @com.fasterxml.jackson.annotation.JsonProperty("WIRE") public TYPE getNAME() { return NAME; }
    @com.fasterxml.jackson.annotation.JsonProperty("WIRE") public void setNAME(TYPE value) { NAME = value; }
    """.replace("TYPE", field.type().toJava(prefix))
                .replace("NAME", field.name())
                .replace("WIRE", field.wireName())
                .replace("HIDING", field.nullability() + drawHiding(field)));
        return properties
                + (fields.isEmpty() ? "" : name + "() {} ")
                + declareCommonMembers(
                        prefix, join("", field -> "this." + field.name() + " = " + field.name() + "; "), "");
    }

    /** The annotation changes whenever a release adds or removes a component. */
    private String drawHiding(Field field) {
        return (field.id() + fields.size()) % 3 == 0 ? "@com.fasterxml.jackson.annotation.JsonIgnore" : "";
    }

    private String declareConversion(String prefix, String components) {
        String names = dropped.stream().map(each -> '"' + each + '"').collect(Collectors.joining(", "));
        return "@Wire(value = \"" + name + "\", dropped = {" + names + "}) record Value(" + components
                + ") {} Value value; "
                + "static Conversion conversion() { return Conversion.of(" + name
                + ".class, Value.class, it -> it.value, it -> new "
                + name + "(" + join(", ", field -> "it." + field.name()) + ")); } "
                + declareCommonMembers(prefix, "value = new Value(" + join(", ", Field::name) + ");", "value.");
    }

    /** Gives a class the constructor and the equality of a record, and a method that returns its components. */
    private String declareCommonMembers(String prefix, String constructorBody, String holder) {
        return """
    public SELF(PARAMETERS) { BODY }
    public List<Object> parts() { return Arrays.asList(new Object[] {PARTS}); }
    public boolean equals(Object other) { return other instanceof SELF that && parts().equals(that.parts()); }
    public int hashCode() { return parts().hashCode(); }
    """.replace("SELF", name)
                .replace("PARAMETERS", join(", ", field -> field.type().toJava(prefix) + " " + field.name()))
                .replace("BODY", constructorBody)
                .replace("PARTS", join(", ", field -> holder + field.name()));
    }

    private String join(String separator, Function<Field, String> text) {
        return fields.stream().map(text).collect(Collectors.joining(separator));
    }
}
