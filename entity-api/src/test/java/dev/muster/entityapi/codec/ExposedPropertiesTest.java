package dev.muster.entityapi.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import dev.muster.entityapi.json.JsonCodec;
import dev.muster.entityapi.schema.ValueShape;
import java.io.IOException;
import java.io.StringWriter;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.Collectors;
import javax.tools.ToolProvider;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Draws annotated beans and records, and compares what callers can see and set with what Jackson lets them. */
@Tag("extended")
class ExposedPropertiesTest {
    private static final long SEED = Long.getLong("seed", 1);
    private static final int CLASSES = Integer.getInteger("classes", 200);
    private static final List<String> NAMES = List.of("a", "b", "c");
    private static final List<String> ON_PROPERTY = List.of(
            "",
            "",
            "",
            "@JsonProperty",
            "@JsonIgnore",
            "@JsonIgnore(false)",
            "@JsonProperty(access = JsonProperty.Access.READ_ONLY)",
            "@JsonProperty(access = JsonProperty.Access.WRITE_ONLY)");
    private static final List<String> FILTERS = List.of(
            "",
            "",
            "",
            "@JsonIgnoreProperties(\"a\")",
            "@JsonIgnoreProperties(value = \"b\", allowSetters = true)",
            "@JsonIgnoreProperties(value = \"a\", allowGetters = true)",
            "@JsonIncludeProperties({\"b\", \"c\"})");

    private final Random random = new Random(SEED);
    private final ObjectMapper fields = JsonMapper.builder()
            .disable(MapperFeature.USE_ANNOTATIONS)
            .visibility(PropertyAccessor.FIELD, JsonAutoDetect.Visibility.ANY)
            .build();
    private final ObjectMapper jackson = JsonMapper.builder()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .disable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
            .build();

    /**
     * A class, and JSON that has a value for each of its fields.
     *
     * @param twin the class with fields in place of components, which is the oracle for requests. Jackson itself lets a
     *     caller set a parameter of a constructor although the containing property ignores it
     */
    private record Drawn(String name, String source, String twin, String json) {}

    @Test
    void callers_see_and_set_what_jackson_lets_them(@TempDir Path directory) throws Exception {
        List<Drawn> classes = new ArrayList<>();
        while (classes.size() < CLASSES) {
            classes.add(draw("T" + classes.size(), classes.size() % 2 == 0 ? null : classes.get(classes.size() - 1)));
        }
        SoftAssertions softly = new SoftAssertions();

        try (URLClassLoader loader = compile(classes, directory)) {
            for (int index = 0; index < CLASSES; index++) {
                Drawn drawn = classes.get(index);
                String label = "seed " + SEED + ": " + drawn.source()
                        + (index % 2 == 0 ? "" : classes.get(index - 1).source());
                softly.assertThatCode(() -> compare(
                                loader.loadClass(drawn.name()),
                                loader.loadClass("Twins$" + drawn.name()),
                                drawn.json()))
                        .as(label)
                        .doesNotThrowAnyException();
            }
        }

        softly.assertAll();
    }

    private void compare(Class<?> type, Class<?> twin, String json) throws IOException {
        TypeCodec stored = TypeCodec.of(type);
        JsonCodec codec = new JsonCodec(stored);
        Object full = fields.readValue(json, type);
        JsonNode visible = jackson.valueToTree(full);
        JsonNode settable = fields.valueToTree(jackson.readValue(json, twin));
        StringWriter streamed = new StringWriter();
        JsonEncoder.write(jackson.createGenerator(streamed), full);

        assertThat(jackson.readTree(codec.write(full, JsonDirection.REPLY)))
                .as("reply")
                .isEqualTo(visible);
        assertThat(jackson.readTree(streamed.toString())).as("stream").isEqualTo(visible);
        assertDescribes(codec.shape(JsonDirection.REPLY), visible);
        assertThat(jackson.<JsonNode>valueToTree(codec.readLeniently(jackson.writeValueAsBytes(full))))
                .as("the client's reply")
                .isEqualTo(visible);
        assertThat(fields.<JsonNode>valueToTree(codec.readStrictly(json.getBytes(UTF_8))))
                .as("request")
                .isEqualTo(settable);
        byte[] sent = codec.write(full, JsonDirection.REQUEST);
        assertThat(fields.<JsonNode>valueToTree(codec.readStrictly(sent)))
                .as("the client's request")
                .isEqualTo(settable);
        assertDescribes(codec.shape(JsonDirection.REQUEST), jackson.readTree(sent));
        assertThat(fields.<JsonNode>valueToTree(stored.decode(stored.encodeForStorage(full))))
                .as("stored")
                .isEqualTo(fields.readTree(json));
    }

    private static void assertDescribes(ValueShape shape, JsonNode json) {
        if (shape instanceof ValueShape.OrNull nullable) {
            assertDescribes(nullable.value(), json);
        } else if (shape instanceof ValueShape.Sequence list) {
            json.forEach(element -> assertDescribes(list.element(), element));
        } else if (shape instanceof ValueShape.Dictionary map) {
            json.forEach(element -> assertDescribes(map.value(), element));
        } else if (shape instanceof ValueShape.Struct struct) {
            assertThat(json.fieldNames())
                    .toIterable()
                    .containsExactlyInAnyOrderElementsOf(struct.properties().keySet());
            struct.properties().forEach((name, property) -> assertDescribes(property.shape(), json.get(name)));
        }
    }

    private Drawn draw(String name, Drawn inner) {
        boolean isRecord = random.nextBoolean();
        List<String> members = new ArrayList<>();
        List<String> values = new ArrayList<>();
        for (String property : NAMES) {
            String type = "String";
            String value = "\"" + name + property + "\"";
            String annotations = pick(ON_PROPERTY);
            if (inner != null && !property.equals("a")) {
                int container = random.nextInt(4);
                type = List.of("#", "List<#>", "#[]", "Map<String, #>")
                        .get(container)
                        .replace("#", inner.name());
                value = List.of("#", "[#]", "[#]", "{\"a\":#,\"c\":#}")
                        .get(container)
                        .replace("#", inner.json());
                annotations += " " + pick(FILTERS);
            }
            values.add("\"" + property + "\":" + value);
            members.add(
                    isRecord ? annotations + " " + type + " " + property : drawMembers(annotations, type, property));
        }
        String body = isRecord
                ? " record " + name + "(" + String.join(", ", members) + ") {}\n"
                : " @WireBean class " + name + " {" + String.join(" ", members) + "}\n";
        String twin = members.stream()
                .map(member -> isRecord ? "public " + member + ";" : member)
                .collect(Collectors.joining(" ", " static class " + name + " {", "}\n"));
        String onClass = (random.nextInt(20) == 0 ? "@JsonIgnoreType " : "") + pick(FILTERS);
        return new Drawn(name, onClass + body, onClass + twin, "{" + String.join(",", values) + "}");
    }

    private String drawMembers(String annotations, String type, String name) {
        String field = "private " + type + " " + name + ";";
        String getter = "public " + type + " get" + name.toUpperCase(Locale.ROOT) + "() { return " + name + "; }";
        String setter = "public void set" + name.toUpperCase(Locale.ROOT) + "(" + type + " v) { " + name + " = v; }";
        return annotations + " "
                + pick(List.of(
                        field.replace("private", "public"),
                        field,
                        field + getter,
                        field + setter,
                        field + getter + setter,
                        getter + field + setter,
                        setter + field + getter));
    }

    private String pick(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private URLClassLoader compile(List<Drawn> classes, Path directory) throws IOException {
        Path source = Files.writeString(
                directory.resolve("Drawn.java"),
                "import com.fasterxml.jackson.annotation.*; import dev.muster.sharding.WireBean; import java.util.*;\n"
                        + classes.stream().map(Drawn::source).collect(Collectors.joining())
                        + classes.stream().map(Drawn::twin).collect(Collectors.joining("", "class Twins {", "}")));
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(
                                null,
                                null,
                                null,
                                "-proc:none",
                                "-cp",
                                System.getProperty("java.class.path"),
                                source.toString()))
                .isZero();
        return new URLClassLoader(
                new URL[] {directory.toUri().toURL()}, getClass().getClassLoader());
    }
}
