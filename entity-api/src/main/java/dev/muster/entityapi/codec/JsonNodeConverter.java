package dev.muster.entityapi.codec;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.muster.membership.wire.InvalidInputException;
import dev.muster.sharding.UnserializableMessage;
import java.io.IOException;
import java.io.StringWriter;
import java.lang.reflect.Method;
import java.math.BigDecimal;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Encodes a {@code JsonNode} of Jackson 2 or 3 as JSON text. A number is read as a double if that gives the same
 * digits back, and as a decimal otherwise. Jackson 3 is called through reflection, because Muster does not depend on it.
 *
 * @param nodeClass the {@code JsonNode} class of either version
 * @param actualType that class or a subclass, which a decoded value must have
 */
record JsonNodeConverter(Class<?> nodeClass, Class<?> actualType) implements Converter {
    private static final String JACKSON_3 = "tools.jackson.databind.";

    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .streamReadConstraints(WireCodec.MAPPER.getFactory().streamReadConstraints())
            .streamWriteConstraints(WireCodec.MAPPER.getFactory().streamWriteConstraints())
            .build();

    private static final ClassValue<Jackson3Readers> JACKSON_3_READERS = new ClassValue<>() {
        @Override
        protected Jackson3Readers computeValue(Class<?> nodeClass) {
            try {
                ClassLoader loader = nodeClass.getClassLoader();
                Class<?> mapper = Class.forName(JACKSON_3 + "json.JsonMapper", true, loader);
                Class<?> feature = Class.forName(JACKSON_3 + "DeserializationFeature", true, loader);
                Object plain = mapper.getMethod("reader")
                        .invoke(mapper.getConstructor().newInstance());
                Object exact = plain.getClass()
                        .getMethod("with", feature)
                        .invoke(
                                plain,
                                feature.getField("USE_BIG_DECIMAL_FOR_FLOATS").get(null));
                return new Jackson3Readers(plain.getClass().getMethod("readTree", String.class), plain, exact);
            } catch (ReflectiveOperationException failure) {
                throw new UnserializableMessage("this version of Jackson 3 is not supported: " + failure, failure);
            }
        }
    };

    private record Jackson3Readers(Method readTree, Object plain, Object exact) {}

    static boolean isNodeClass(Class<?> type) {
        return type == JsonNode.class || type.getName().equals(JACKSON_3 + "JsonNode");
    }

    @Override
    public JavaType supportedType(JavaType declared) {
        return WireCodec.typeFactory().constructType(String.class);
    }

    @Override
    public Object toSupported(Object value) {
        return write(value, false);
    }

    @Override
    public Object toCanonical(Object value) {
        return write(value, true);
    }

    /** Returns whether two trees have the same JSON. The classes of their numbers may differ. */
    boolean isSame(Object first, Object second) {
        return parse(write(first, false)).equals(parse(write(second, false)));
    }

    @Override
    public Object fromSupported(Object supported) {
        JsonNode parsed = parse((String) supported);
        Object node = nodeClass == JsonNode.class ? parsed : readWithJackson3((String) supported, parsed);
        if (!actualType.isInstance(node)) {
            String reason = "the JSON does not fit the type " + actualType.getSimpleName();
            throw new UnserializableMessage(reason, new InvalidInputException(reason));
        }
        return node;
    }

    private Object readWithJackson3(String text, JsonNode expected) {
        Jackson3Readers readers = JACKSON_3_READERS.get(nodeClass);
        try {
            Object node = readers.readTree().invoke(readers.plain(), text);
            return parse(node.toString()).equals(expected)
                    ? node
                    : readers.readTree().invoke(readers.exact(), text);
        } catch (ReflectiveOperationException failure) {
            throw new UnserializableMessage("Jackson 3 cannot read a JsonNode", failure);
        }
    }

    private static String write(Object value, boolean isSorted) {
        StringWriter text = new StringWriter();
        try (JsonGenerator out = JSON.createGenerator(text)) {
            write(value instanceof JsonNode node ? node : fromJackson3(value), isSorted, out);
        } catch (IOException overLimit) {
            throw new UnserializableMessage("a JsonNode cannot be written: " + overLimit.getMessage(), overLimit);
        }
        return text.toString();
    }

    private static JsonNode fromJackson3(Object tree) {
        JsonNode parsed = parse(tree.toString()); // This limits the depth.
        requirePlainJson(tree);
        return parsed;
    }

    /** The text of a Jackson 3 tree has strings, nulls or objects in place of the nodes that JSON lacks. */
    private static void requirePlainJson(Object node) {
        String kind = node.getClass().getSimpleName();
        switch (kind) {
            case "BinaryNode", "POJONode", "MissingNode" -> throw newRefusal(kind);
            case "DoubleNode", "FloatNode" -> {
                if (node.toString().startsWith("\"")) {
                    throw newRefusal("number that is not finite");
                }
            }
            default -> ((Iterable<?>) node).forEach(JsonNodeConverter::requirePlainJson);
        }
    }

    private static UnserializableMessage newRefusal(String part) {
        return new UnserializableMessage("a JsonNode contains a " + part + ", which JSON cannot represent");
    }

    private static void write(JsonNode node, boolean isSorted, JsonGenerator out) throws IOException {
        if (node.isObject()) {
            Map<String, JsonNode> members = isSorted ? new TreeMap<>() : new LinkedHashMap<>();
            node.properties().forEach(member -> members.put(member.getKey(), member.getValue()));
            out.writeStartObject();
            for (Map.Entry<String, JsonNode> member : members.entrySet()) {
                out.writeFieldName(member.getKey());
                write(member.getValue(), isSorted, out);
            }
            out.writeEndObject();
        } else if (node.isArray()) {
            out.writeStartArray();
            for (JsonNode element : node) {
                write(element, isSorted, out);
            }
            out.writeEndArray();
        } else if (node.isTextual()) {
            out.writeString(node.textValue());
        } else if (node.isNull() || node.isBoolean() || isFiniteNumber(node)) {
            out.writeRawValue(node.asText());
        } else {
            throw newRefusal(
                    node.isNumber()
                            ? "number that is not finite"
                            : node.getClass().getSimpleName());
        }
    }

    private static boolean isFiniteNumber(JsonNode node) {
        return node.isNumber() && (!(node.isDouble() || node.isFloat()) || Double.isFinite(node.doubleValue()));
    }

    private static JsonNode parse(String text) {
        try (JsonParser in = JSON.createParser(text)) {
            JsonNode node = in.nextToken() == null ? null : read(in);
            if (node == null || in.nextToken() != null) {
                throw new UnserializableMessage("the text of a JsonNode is not one JSON value");
            }
            return node;
        } catch (IOException | NumberFormatException malformed) { // Its message may quote the text.
            throw new UnserializableMessage("the text of a JsonNode is not valid JSON, or exceeds a limit");
        }
    }

    private static JsonNode read(JsonParser in) throws IOException {
        JsonNodeFactory nodes = JsonNodeFactory.instance;
        return switch (in.currentToken()) {
            case START_OBJECT -> {
                ObjectNode object = nodes.objectNode();
                for (String name = in.nextFieldName(); name != null; name = in.nextFieldName()) {
                    in.nextToken();
                    object.set(name, read(in));
                }
                yield object;
            }
            case START_ARRAY -> {
                ArrayNode array = nodes.arrayNode();
                while (in.nextToken() != JsonToken.END_ARRAY) {
                    array.add(read(in));
                }
                yield array;
            }
            case VALUE_NUMBER_INT ->
                switch (in.getNumberType()) {
                    case INT -> nodes.numberNode(in.getIntValue());
                    case LONG -> nodes.numberNode(in.getLongValue());
                    default -> nodes.numberNode(in.getBigIntegerValue());
                };
            case VALUE_NUMBER_FLOAT -> {
                BigDecimal exact = new BigDecimal(in.getText());
                double rounded = Double.parseDouble(in.getText());
                yield Double.isFinite(rounded)
                                && BigDecimal.valueOf(rounded).toString().equals(exact.toString())
                        ? nodes.numberNode(rounded)
                        : DecimalNode.valueOf(exact);
            }
            case VALUE_STRING -> nodes.textNode(in.getText());
            case VALUE_TRUE, VALUE_FALSE -> nodes.booleanNode(in.getBooleanValue());
            default -> nodes.nullNode();
        };
    }
}
