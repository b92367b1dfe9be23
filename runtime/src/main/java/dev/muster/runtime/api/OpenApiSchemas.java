package dev.muster.runtime.api;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.muster.entityapi.json.JsonCodec;
import dev.muster.entityapi.schema.ValueShape;
import dev.muster.entityapi.schema.ValueShape.Property;
import dev.muster.entityapi.schema.ValueShape.Scalar;
import dev.muster.entityapi.schema.ValueShape.Union;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Converts shapes to JSON Schemas, and collects the named ones as the components of an OpenAPI document.
 *
 * <p>A type has one schema for each direction in which it is used. As input, it is closed and its optional components
 * may be omitted. As output, all its components are present, and it admits the components, constants and subtypes that
 * a later release may add. It must state that explicitly, because OpenAPI Generator treats an object as closed by
 * default. A record that is used as a subtype of a sealed type has yet another schema, because only then does it have
 * the discriminator.
 */
final class OpenApiSchemas {
    private static final String REFERENCE_PREFIX = "#/components/schemas/";

    private final OpenApiNames names = new OpenApiNames();
    private final Map<Key, String> namesByKey = new HashMap<>();
    private final SortedMap<String, ObjectNode> components = new TreeMap<>();

    private record Key(String javaType, boolean isInput, boolean isVariant) {}

    SortedMap<String, ObjectNode> components() {
        return components;
    }

    /** Adds a component that describes no type of the application, and returns a reference to it. */
    ObjectNode define(String name, ObjectNode schema) {
        return reference(new Key(name, false, false), name, () -> schema);
    }

    /** Returns the schema of a whole body, which is never null. */
    ObjectNode ofInput(ValueShape shape) {
        return convert(shape instanceof ValueShape.OrNull nullable ? nullable.value() : shape, true);
    }

    ObjectNode ofOutput(ValueShape shape) {
        return convert(shape, false);
    }

    private ObjectNode convert(ValueShape shape, boolean isInput) {
        if (shape instanceof Scalar scalar) {
            return convertScalar(scalar, isInput);
        } else if (shape instanceof ValueShape.Text text) {
            return OpenApiScalars.of(text);
        } else if (shape instanceof ValueShape.Enumeration choice) {
            String javaType = choice.type().getName();
            return reference(
                    new Key(javaType, isInput, false),
                    qualify(choice.name(), javaType),
                    () -> isInput
                            ? OpenApiScalars.ofConstants(choice.constants())
                            : OpenApiScalars.ofExtensibleConstants(choice.constants()));
        } else if (shape instanceof ValueShape.OrNull nullable) {
            return OpenApiScalars.orNull(convert(nullable.value(), isInput));
        } else if (shape instanceof ValueShape.Sequence sequence) {
            return convertSequence(sequence, isInput);
        } else if (shape instanceof ValueShape.Dictionary dictionary) {
            return convertDictionary(dictionary, isInput);
        } else if (shape instanceof ValueShape.Struct struct) {
            return reference(
                    new Key(struct.javaType(), isInput, false),
                    qualify(struct.name(), struct.javaType()),
                    () -> convertProperties(struct.properties(), isInput));
        } else if (shape instanceof Union union) {
            return reference(
                    new Key(union.javaType(), isInput, false),
                    qualify(union.name(), union.javaType()),
                    () -> convertUnion(union, isInput));
        }
        throw new AssertionError("unhandled " + shape);
    }

    /** Alternatives get a name, because some generators would otherwise create a class for each use. */
    private ObjectNode convertScalar(Scalar scalar, boolean isInput) {
        ObjectNode schema = OpenApiScalars.of(scalar, isInput);
        if (!schema.has("oneOf")) {
            return schema;
        }
        String name = scalar.name().toLowerCase(Locale.ROOT) + " value";
        return reference(new Key(name, isInput, false), name, () -> schema);
    }

    /** A set has no {@code uniqueItems}, because duplicates in a request are accepted. */
    private ObjectNode convertSequence(ValueShape.Sequence sequence, boolean isInput) {
        ObjectNode schema = OpenApiScalars.ofType("array");
        schema.set("items", convert(sequence.element(), isInput));
        if (isInput && sequence.isSet() && hasEntryLimit(sequence.element())) {
            schema.put("maxItems", JsonCodec.MAX_HASHED_ENTRIES);
        }
        return schema;
    }

    private ObjectNode convertDictionary(ValueShape.Dictionary dictionary, boolean isInput) {
        ObjectNode schema = OpenApiScalars.ofType("object");
        ValueShape key = dictionary.key();
        if (key == Scalar.INT || key == Scalar.LONG) {
            schema.set(
                    "propertyNames",
                    OpenApiScalars.ofIntegerText(key == Scalar.INT ? Integer.MAX_VALUE : Long.MAX_VALUE));
        } else if (key != Scalar.STRING) {
            schema.set("propertyNames", convert(key, isInput));
        } else if (isInput) {
            schema.set("propertyNames", OpenApiScalars.ofType("string").put("maxLength", JsonCodec.MAX_KEY_CHARS));
        }
        if (isInput && hasEntryLimit(key)) {
            schema.put("maxProperties", JsonCodec.MAX_HASHED_ENTRIES);
        }
        schema.set("additionalProperties", convert(dictionary.value(), isInput));
        return schema;
    }

    private static boolean hasEntryLimit(ValueShape key) {
        return (key == Scalar.JSON || !(key instanceof Scalar)) && !(key instanceof ValueShape.Enumeration);
    }

    private ObjectNode convertProperties(Map<String, Property> properties, boolean isInput) {
        ObjectNode schema = OpenApiScalars.ofType("object");
        ObjectNode schemasByName = schema.putObject("properties");
        properties.forEach((name, property) -> {
            schemasByName.set(name, convert(property.shape(), isInput));
            if (!isInput || property.isRequired()) {
                schema.withArrayProperty("required").add(name);
            }
        });
        return schema.put("additionalProperties", !isInput);
    }

    private ObjectNode convertUnion(Union union, boolean isInput) {
        ObjectNode schema = JsonNodeFactory.instance.objectNode();
        if (union.variants().isEmpty()) {
            return schema.set("not", schema.objectNode());
        }
        ArrayNode alternatives = schema.putArray("oneOf");
        ObjectNode mapping = schema.putObject("discriminator")
                .put("propertyName", Union.TYPE_PROPERTY)
                .putObject("mapping");
        new TreeMap<>(union.variants()).forEach((tag, variant) -> {
            ObjectNode reference = convertVariant(tag, variant, isInput);
            alternatives.add(reference);
            mapping.set(tag, reference.get("$ref"));
        });
        if (!isInput) {
            alternatives.add(reference(
                    new Key(union.javaType(), false, true),
                    qualify(union.name(), union.javaType()) + " unrecognized",
                    () -> describeLaterVariant(union)));
        }
        return schema;
    }

    /** It excludes the known names, because a value must match exactly one alternative. */
    private ObjectNode describeLaterVariant(Union union) {
        ObjectNode schema = convertProperties(Map.of(Union.TYPE_PROPERTY, new Property(Scalar.STRING, false)), false);
        ArrayNode known = schema.withObjectProperty("properties")
                .withObjectProperty(Union.TYPE_PROPERTY)
                .putObject("not")
                .putArray("enum");
        new TreeSet<>(union.variants().keySet()).forEach(known::add);
        return schema.put("description", "A subtype that a later release has added.");
    }

    private ObjectNode convertVariant(String tag, ValueShape variant, boolean isInput) {
        Map<String, Property> properties = new LinkedHashMap<>();
        properties.put(Union.TYPE_PROPERTY, new Property(Scalar.STRING, false));
        String javaType;
        if (variant instanceof ValueShape.Struct struct) {
            javaType = struct.javaType();
            properties.putAll(struct.properties());
        } else {
            javaType = ((ValueShape.Enumeration) variant).type().getName();
            properties.put(Union.ENUM_PROPERTY, new Property(variant, false));
        }
        String words = qualify(tag, javaType) + (variant instanceof ValueShape.Struct ? "" : " variant");
        return reference(new Key(javaType, isInput, true), words, () -> {
            ObjectNode schema = convertProperties(properties, isInput);
            schema.withObjectProperty("properties").set(Union.TYPE_PROPERTY, OpenApiScalars.ofConstants(List.of(tag)));
            return schema;
        });
    }

    /** Registers the name before it builds the schema, which may refer to itself. */
    private ObjectNode reference(Key key, String words, Supplier<ObjectNode> schema) {
        String name = namesByKey.get(key);
        if (name == null) {
            name = names.allocate(key.isInput() ? words + " input" : words);
            namesByKey.put(key, name);
            components.put(name, schema.get());
        }
        return JsonNodeFactory.instance.objectNode().put("$ref", REFERENCE_PREFIX + name);
    }

    /**
     * Adds the enclosing class and the type arguments to a wire name. Doing so even without a clash keeps the name
     * stable when another entity type exposes its own {@code Get}.
     */
    private static String qualify(String wireName, String javaType) {
        String[] classAndArguments = javaType.split("<", 2);
        String[] nesting = classAndArguments[0].replaceFirst(".*\\.", "").split("\\$", -1);
        String enclosing = nesting.length < 2 ? "" : nesting[nesting.length - 2];
        String name = wireName.startsWith(enclosing) || wireName.contains(".") ? wireName : enclosing + " " + wireName;
        return classAndArguments.length == 1
                ? name
                : name + " of " + classAndArguments[1].replaceAll("[^<>,]*[.$]", "");
    }
}
