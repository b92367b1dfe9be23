package dev.muster.entityapi.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.POJONode;
import com.fasterxml.jackson.databind.util.RawValue;
import dev.muster.entityapi.client.RequestJson;
import dev.muster.entityapi.schema.ValueShape;
import dev.muster.entityapi.schema.ValueShape.Scalar;
import dev.muster.membership.wire.Unicode;
import dev.muster.sharding.Request;
import java.lang.reflect.Array;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Seeded properties of the JSON form of every supported type. */
@Tag("extended")
class JsonPropertiesTest {
    private static final long FIRST_SEED = Long.getLong("seed", 0);
    private static final int SEEDS = Integer.getInteger("seeds", 40);
    private static final ObjectMapper MAPPER = new ObjectMapper();
    private static final List<RequestJson> CODECS = Everything.REQUESTS.stream()
            .map(request -> RequestJson.of(Everything.class, request))
            .toList();
    private static final Map<Scalar, String> OUT_OF_RANGE = Map.of(
            Scalar.BYTE,
            "128",
            Scalar.SHORT,
            "-32769",
            Scalar.INT,
            "2147483648",
            Scalar.LONG,
            "9223372036854775808",
            Scalar.FLOAT,
            "1e39",
            Scalar.DOUBLE,
            "1e309",
            Scalar.BIG_INTEGER,
            "0.5",
            Scalar.BIG_DECIMAL,
            "1e1001",
            Scalar.CHARACTER,
            "\"ab\"",
            Scalar.UUID,
            "\"1-1-1-1-1\"");

    private final Map<String, Integer> mutationCounts = new TreeMap<>();

    private RequestJson codec;
    private JsonNode document;

    @Test
    void requests_and_replies_survive_a_round_trip_exactly() throws ReflectiveOperationException {
        for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
            for (int index = 0; index < CODECS.size(); index++) {
                RequestJson json = CODECS.get(index);
                Request<?, ?> request = randomRequest(index, seed);
                Object reply = flatten(request, false).get(0);

                byte[] body = json.writeRequest(request);

                String description = "seed " + seed + ": " + new String(body, UTF_8);
                assertThat(comparable(json.readRequest(body))).as(description).isEqualTo(comparable(request));
                assertThat(comparable(json.readReply(json.writeReply(reply))))
                        .as(description)
                        .isEqualTo(comparable(reply));
            }
        }
    }

    @Test
    void each_single_mutation_is_refused_with_its_path() throws Exception {
        for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS / 10; seed++) {
            for (int index = 0; index < CODECS.size(); index++) {
                codec = CODECS.get(index);
                document = MAPPER.readTree(codec.writeRequest(randomRequest(index, seed)));
                mutateParts(codec.bodyShape(), document, "");
            }
        }

        System.out.println("Mutations: " + mutationCounts);
        assertThat(mutationCounts)
                .containsOnlyKeys("unknown", "missing", "null", "wrong type", "out of range", "duplicate");
    }

    private static Request<?, ?> randomRequest(int index, long seed) throws ReflectiveOperationException {
        return (Request<?, ?>)
                new RandomValues(new Random(seed * 1_000_003 + index)).create(Everything.REQUESTS.get(index));
    }

    /** Records compare arrays by identity, so those that have any are replaced by lists. */
    private static Object comparable(Object value) throws ReflectiveOperationException {
        boolean hasArrays = value instanceof Everything.OfArrays
                || value instanceof Everything.ArrayTypes
                || value.getClass().isArray();
        return hasArrays ? flatten(value, true) : value;
    }

    private static List<Object> flatten(Object value, boolean isDeep) throws ReflectiveOperationException {
        List<Object> parts = new ArrayList<>();
        if (value.getClass().isArray()) {
            for (int index = 0; index < Array.getLength(value); index++) {
                parts.add(comparable(Array.get(value, index)));
            }
            return parts;
        }
        for (RecordComponent component : value.getClass().getRecordComponents()) {
            Object part = component.getAccessor().invoke(value);
            parts.add(isDeep ? comparable(part) : part);
        }
        return parts;
    }

    private void mutate(ValueShape declared, JsonNode value, String path, Consumer<JsonNode> replace) {
        ValueShape shape = declared instanceof ValueShape.OrNull nullable ? nullable.value() : declared;
        if (!(declared instanceof ValueShape.OrNull)) {
            replace.accept(raw("null"));
            assertRefused("null", path);
        }
        replace.accept(raw(shape == Scalar.BOOLEAN ? "\"true\"" : "true"));
        assertRefused("wrong type", path);
        String outOfRange = shape instanceof Scalar scalar ? OUT_OF_RANGE.get(scalar) : "\"%\"";
        if (outOfRange != null) {
            replace.accept(raw(outOfRange));
            assertRefused("out of range", path);
        }
        replace.accept(value);
        if (!value.isNull()) {
            mutateParts(shape, value, path);
        }
    }

    private void mutateParts(ValueShape shape, JsonNode value, String path) {
        if (shape instanceof ValueShape.Sequence sequence) {
            for (int index = 0; index < value.size(); index++) {
                int position = index;
                mutate(
                        sequence.element(),
                        value.get(index),
                        path + "[" + index + "]",
                        next -> ((ArrayNode) value).set(position, next));
            }
        } else if (shape instanceof ValueShape.Dictionary dictionary) {
            for (String key : value.properties().stream().map(Map.Entry::getKey).toList()) {
                mutateProperty(new ValueShape.Property(dictionary.value(), true), (ObjectNode) value, key, path);
            }
        } else if (shape instanceof ValueShape.Union union) {
            ValueShape variant = union.variants().get(value.get("@type").asText());
            ValueShape names = new ValueShape.Enumeration("", Object.class, List.of());
            mutateProperty(new ValueShape.Property(names, false), (ObjectNode) value, "@type", path);
            mutateParts(
                    variant instanceof ValueShape.Struct
                            ? variant
                            : new ValueShape.Struct(
                                    "",
                                    "",
                                    Object.class,
                                    Map.of("value", new ValueShape.Property(variant, false)),
                                    Map.of()),
                    value,
                    path);
        } else if (shape instanceof ValueShape.Struct struct) {
            ObjectNode object = (ObjectNode) value;
            object.put("surprise", 1);
            assertRefused("unknown", child(path, "surprise"));
            object.remove("surprise");
            struct.properties().forEach((name, property) -> {
                if (object.has(name)) {
                    mutateProperty(property, object, name, path);
                }
            });
        }
    }

    private void mutateProperty(ValueShape.Property property, ObjectNode object, String name, String parent) {
        JsonNode value = object.get(name);
        String path = child(parent, name);
        if (property.isRequired()) {
            object.remove(name);
            assertRefused("missing", path);
        }
        object.set(name, raw(value + "," + object.textNode(name) + ":" + value));
        assertRefused("duplicate", path);
        mutate(property.shape(), value, path, next -> object.set(name, next));
    }

    private static String child(String parent, String name) {
        return (parent.isEmpty() ? "" : parent + ".") + (name.isEmpty() ? "\"\"" : Unicode.abbreviate(name, 100));
    }

    private static JsonNode raw(String json) {
        return new POJONode(new RawValue(json));
    }

    private void assertRefused(String mutation, String path) {
        String json = document.toString();
        mutationCounts.merge(mutation, 1, Integer::sum);

        assertThat(catchThrowable(() -> codec.readRequest(json.getBytes(UTF_8))))
                .as("%s at %s in %s", mutation, path, json)
                .isInstanceOfSatisfying(
                        InvalidJsonException.class,
                        refusal -> assertThat(refusal.field()).as(json).isEqualTo(path));
    }
}
