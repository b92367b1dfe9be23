package dev.muster.runtime.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The samples' {@code OpenApiToolsTest} checks the schemas with independent validators. */
@Tag("real-time")
@Tag("extended")
class OpenApiDocumentTest {
    private static Node node;
    private static JsonNode document;

    public static final class Shelf extends DurableEntity<Shelf, Long> {
        public record Item(String name, Optional<String> note) {}

        public record Page<T>(List<T> items) {}

        @Wire(version = 2)
        public record Put(
                Item item,
                @JsonIgnore String secret,
                @JsonIgnoreProperties("note") Optional<Item> spare) implements Request<Shelf, Page<Item>> {}

        @Wire("Put")
        record FirstPut(String name) {}

        @Wire("Zähle")
        public record Count() implements Request<Shelf, Page<Long>> {}

        public Shelf() {
            super(0L);
            on(Put.class, put -> reply(new Page<>(List.of(put.item()))));
            on(Count.class, count -> reply(new Page<>(List.of(state()))));
            upcastRequest(
                    FirstPut.class,
                    Put.class,
                    old -> new Put(new Item(old.name(), Optional.empty()), "", Optional.empty()));
        }
    }

    @BeforeAll
    static void start(@TempDir Path data) throws IOException {
        node = Node.named("openapi")
                .port(0)
                .profile(Profile.LOCAL)
                .data(data)
                .entity(Shelf.class, Shelf::new)
                .api(api -> api.describedAs("Warehouse", "2.1")
                        .expose(Shelf.class, Shelf.Put.class)
                        .exposeQueries(Shelf.class, Shelf.Count.class)
                        .checkWatches(call -> true)
                        .authenticate(caller -> caller.header("Authorization")))
                .start();
        document = new ObjectMapper().readTree(send("GET", "Authorization").body());
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void omits_hidden_properties_and_gives_a_filtered_class_its_own_schema() {
        String spare = document.findValue("spare").findValue("$ref").asText().substring(1);

        assertThat(document.toString()).doesNotContain("secret");
        assertThat(document.at(spare + "/properties").fieldNames()).toIterable().containsExactly("name");
    }

    @Test
    void the_document_requires_authentication() {
        assertThat(send("GET", "Accept").status()).isEqualTo(401);
    }

    @Test
    void the_document_supports_only_get() {
        assertThat(send("POST", "Authorization").headers()).containsEntry("Allow", "GET");
    }

    @Test
    void the_application_sets_the_title_and_the_version() {
        assertThat(document.get("info")).hasToString("{\"title\":\"Warehouse\",\"version\":\"2.1\"}");
    }

    @Test
    void an_authentication_hook_is_declared_as_a_bearer_scheme() {
        assertThat(document.get("security")).hasToString("[{\"bearer\":[]}]");
        assertThat(document.at("/components/securitySchemes/bearer/scheme").asText())
                .isEqualTo("bearer");
    }

    @Test
    void the_server_url_keeps_the_prefix_of_the_document() {
        URI server = URI.create("https://example.com/shop/api/openapi.json")
                .resolve(document.at("/servers/0/url").asText());

        assertThat(server).hasToString("https://example.com/shop/api/");
    }

    @Test
    void every_version_and_watch_has_a_path() {
        assertThat(document.get("paths").fieldNames())
                .toIterable()
                .containsExactly(
                        "/entities/Shelf/{id}/Put",
                        "/entities/Shelf/{id}/Put@2",
                        "/entities/Shelf/{id}/Z%C3%A4hle",
                        "/entities/Shelf/{id}/Z%C3%A4hle/watch");
    }

    @Test
    void operation_ids_name_the_type_the_request_and_the_version() {
        assertThat(document.findValuesAsText("operationId"))
                .containsExactly("shelfPut", "shelfPutV2", "shelfZahle", "watchShelfZahle");
    }

    @Test
    void only_a_legacy_version_is_deprecated() {
        assertThat(document.findParents("deprecated"))
                .extracting(operation -> operation.get("operationId").asText())
                .containsExactly("shelfPut");
    }

    @Test
    void each_use_of_a_generic_record_has_its_own_schema() {
        assertThat(document.at("/components/schemas").fieldNames())
                .toIterable()
                .contains("ShelfPageOfItem", "ShelfPageOfLong");
    }

    @Test
    void an_input_is_closed_and_may_omit_optional_components() {
        JsonNode schema = document.at("/components/schemas/ShelfItemInput");

        assertThat(schema.get("required")).hasToString("[\"name\"]");
        assertThat(schema.get("additionalProperties")).hasToString("false");
    }

    @Test
    void an_output_is_open_and_has_all_components() {
        JsonNode schema = document.at("/components/schemas/ShelfItem");

        assertThat(schema.get("required")).hasToString("[\"name\",\"note\"]");
        assertThat(schema.get("additionalProperties")).hasToString("true");
    }

    @Test
    void a_problem_admits_later_types_and_members() {
        JsonNode schema = document.at("/components/schemas/Problem");

        assertThat(schema.at("/properties/type").has("enum")).isFalse();
        assertThat(schema.get("additionalProperties")).hasToString("true");
    }

    @Test
    void no_header_has_a_format_that_a_generator_would_convert() {
        assertThat(document.at("/components/parameters").findValues("format")).isEmpty();
    }

    @Test
    void names_are_ascii_identifiers_that_differ_in_more_than_case() {
        OpenApiNames names = new OpenApiNames();

        assertThat(List.of("a.b", "a-b", "ab", "注文", "1st", "$"))
                .map(names::allocate)
                .containsExactly("AB", "AB2", "Ab3", "U6CE8U6587", "N1st", "N");
    }

    @Test
    void the_pattern_of_an_integer_matches_exactly_its_range() {
        Predicate<String> matches = Pattern.compile(OpenApiScalars.ofIntegerText(Short.MAX_VALUE)
                        .get("pattern")
                        .asText())
                .asPredicate();

        for (int number = -110_000; number <= 110_000; number++) {
            assertThat(matches.test(Integer.toString(number))).as("%d", number).isEqualTo(number == (short) number);
        }
    }

    private static ApiResponse send(String method, String header) {
        Caller caller = Caller.of(InetAddress.getLoopbackAddress(), Map.of(header, List.of("Bearer ann")));
        return node.apiHandler()
                .orElseThrow()
                .handle(new ApiRequest(method, "/openapi.json", "", caller, new byte[0]))
                .toCompletableFuture()
                .join();
    }
}
