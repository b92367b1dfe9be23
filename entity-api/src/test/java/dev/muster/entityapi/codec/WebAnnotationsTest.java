package dev.muster.entityapi.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.ser.std.NullSerializer;
import dev.muster.entityapi.json.JsonCodec;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.Wire;
import dev.muster.sharding.WireBean;
import java.io.IOException;
import java.io.StringWriter;
import java.time.Instant;
import java.time.LocalDate;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class WebAnnotationsTest {
    sealed interface Party {}

    record Person(String name, @Wire("hash") String passwordHash) implements Party {}

    record Team(
            @JsonIgnoreProperties("passwordHash") Optional<Party> lead,
            @JsonIgnoreProperties("passwordHash") Map<Person, Party> deputies) {}

    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    @JsonIgnoreProperties("tax_id")
    record Renamed(
            String taxId,
            @JsonProperty("full_name") @JsonAlias("n") String name,
            @JsonProperty(value = "age", required = true) int age) {}

    enum Color {
        @JsonProperty("red")
        RED
    }

    static final class Undeclared {
        public String name = "ann";

        @JsonIgnore
        public String secret = "secret";
    }

    static final class Opaque {}

    @WireBean
    @tools.jackson.databind.annotation.JsonNaming(
            tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy.class)
    static final class Modern {
        @JsonProperty(required = true)
        public String zipCode;
    }

    interface Credentials {
        @JsonIgnore
        String password();
    }

    record User(String name, String password) implements Credentials {
        @JsonIgnore
        public Optional<String> getName() {
            return Optional.of(name);
        }
    }

    @WireBean
    static final class Card {
        private String number = "12345678";
        private long pin = 1234;
        private String holder = "ann";

        @JsonProperty(access = JsonProperty.Access.READ_ONLY)
        public String getNumber() {
            return "****" + number.substring(4);
        }

        @JsonProperty(access = JsonProperty.Access.READ_ONLY)
        public boolean getPin() {
            return pin != 0;
        }

        @JsonProperty(access = JsonProperty.Access.READ_ONLY)
        public Optional<String> getHolder() {
            return Optional.of(holder);
        }
    }

    @Test
    void an_inherited_annotation_hides_a_component_but_one_on_another_getter_does_not() throws IOException {
        User user = new User("ann", "secret");

        assertThat(stream(user))
                .isEqualTo(new ObjectMapper().writeValueAsString(user))
                .doesNotContain("secret");
    }

    @Test
    void a_read_only_property_is_sent_as_its_getter_returns_it() throws IOException {
        assertThat(new JsonCodec(TypeCodec.of(Card.class)).write(new Card(), JsonDirection.REPLY))
                .asString(UTF_8)
                .isEqualTo("{\"holder\":\"ann\",\"number\":\"****5678\"}")
                .isEqualTo(stream(new Card()));
    }

    @Test
    void a_filter_reaches_through_optionals_sealed_types_and_record_keys() throws IOException {
        Person ann = new Person("ann", "secret");
        Team team = new Team(Optional.of(ann), Map.of(ann, ann));

        assertThat(new JsonCodec(TypeCodec.of(Team.class)).write(team, JsonDirection.REPLY))
                .asString(UTF_8)
                .contains("ann")
                .doesNotContain("secret");
        assertThat(stream(team)).contains("ann").doesNotContain("secret");
    }

    @Test
    void an_error_does_not_list_hidden_properties() {
        record Applicant(@JsonIgnore String taxId, String name, int age) {}

        assertThatThrownBy(() -> new JsonCodec(TypeCodec.of(Applicant.class)).readStrictly("{\"x\":1}".getBytes(UTF_8)))
                .hasMessageEndingWith("the fields are name, age");
    }

    @Test
    void annotations_without_an_effect_are_found_for_each_direction() {
        assertThat(UnusedAnnotations.find(Renamed.class, JsonDirection.REQUEST))
                .containsExactly(
                        "@JsonAlias on name", "@JsonNaming on Renamed", "@JsonProperty(\"full_name\") on name");
        assertThat(UnusedAnnotations.find(Renamed.class, JsonDirection.REPLY))
                .containsExactly("@JsonNaming on Renamed", "@JsonProperty(\"full_name\") on name");
        assertThat(UnusedAnnotations.find(Team.class, JsonDirection.REPLY)).isEmpty();
    }

    @Test
    void only_annotations_that_would_change_the_json_are_refused() {
        @JsonInclude(JsonInclude.Include.ALWAYS)
        record Member(
                String name,
                @JsonIgnore @JsonFormat(pattern = "yyyy") LocalDate born) {}
        record Invoice(long net, long tax) {
            @JsonProperty("total")
            public long total() {
                return net + tax;
            }
        }

        assertThat(UnusedAnnotations.find(Member.class, JsonDirection.REPLY)).isEmpty();
        assertThat(UnusedAnnotations.find(Invoice.class, JsonDirection.REPLY))
                .containsExactly("@JsonProperty on total");
    }

    @Test
    void a_value_that_a_serializer_would_mask_is_never_sent() {
        record Payment(
                @JsonSerialize(using = NullSerializer.class) String card) {}
        JsonCodec codec = new JsonCodec(TypeCodec.of(Payment.class));

        assertThatThrownBy(() -> codec.shape(JsonDirection.REPLY)).hasMessageContaining("@JsonSerialize on card");
        assertThatThrownBy(() -> stream(List.of(new Payment("4000")))).hasMessageContaining("@JsonSerialize on card");
        assertThatThrownBy(() -> stream(List.of(Color.RED))).hasMessageContaining("@JsonProperty(\"red\") on RED");
        assertThat(codec.readStrictly("{\"card\":\"4000\"}".getBytes(UTF_8))).isEqualTo(new Payment("4000"));
    }

    @Test
    void a_stream_hides_the_properties_of_an_undeclared_class() throws IOException {
        assertThat(stream(new Undeclared())).isEqualTo("{\"name\":\"ann\"}");
    }

    @Test
    void a_stream_refuses_a_class_that_would_be_an_empty_object() {
        assertThatThrownBy(() -> stream(Set.of(new Opaque()))).hasMessageContaining("Opaque has no JSON form");
    }

    @Test
    void a_streamed_context_has_its_entries() throws IOException {
        assertThat(stream(List.of(RequestContext.of("user", "ann")))).isEqualTo("[{\"user\":\"ann\"}]");
    }

    @Test
    void a_bean_with_such_annotations_can_be_stored_but_not_exposed() {
        assertThat(WireCodec.versionedTypeName(Modern.class)).isEqualTo("Modern");
        assertThatThrownBy(() -> new JsonCodec(TypeCodec.of(Modern.class)).shape(JsonDirection.REQUEST))
                .hasMessageContaining("@JsonProperty(required) on zipCode, Jackson 3's @JsonNaming on Modern");
    }

    @Test
    void a_hidden_list_of_a_record_is_empty() {
        record Note(String text, @JsonIgnore List<String> drafts) {
            Note {
                drafts = List.copyOf(drafts);
            }
        }

        assertThat(new JsonCodec(TypeCodec.of(Note.class)).readStrictly("{\"text\":\"a\"}".getBytes(UTF_8)))
                .isEqualTo(new Note("a", List.of()));
    }

    @Test
    void a_route_sends_a_date_in_milliseconds() throws IOException {
        assertThat(stream(Map.of("at", Date.from(Instant.ofEpochMilli(5))))).isEqualTo("{\"at\":5}");
    }

    private static String stream(Object value) throws IOException {
        StringWriter text = new StringWriter();
        JsonEncoder.write(new JsonFactory().createGenerator(text), value);
        return text.toString();
    }
}
