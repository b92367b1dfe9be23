package dev.muster.entityapi.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.muster.entityapi.client.RequestJson;
import dev.muster.entityapi.json.Everything.Box;
import dev.muster.entityapi.json.Everything.Shape;
import dev.muster.entityapi.json.Everything.Tree;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestRejected;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.Duration;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.Period;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class JsonRulesTest {
    private static final RequestJson CODEC = RequestJson.of(Everything.class, Input.class);

    record Input(
            @Nullable Long large,
            @Nullable BigInteger huge,
            @Nullable BigDecimal exact,
            @Nullable Period period,
            @Nullable Locale locale,
            @Nullable String text,
            @Nullable Map<UUID, Integer> byId,
            @Nullable Map<Duration, Integer> byDuration,
            @Nullable Map<LocalDate, Integer> byDate,
            @Nullable Map<Integer, Integer> byNumber,
            @Nullable Map<String, Integer> byName,
            @Nullable List<Set<Box<Integer>>> sets,
            @Nullable List<@Nullable String> elements,
            @Nullable Box<@Nullable String> nullableBox,
            @Nullable Box<String> box,
            @Nullable List<Fussy> fussy,
            @Nullable SortedSet<Fussy> sorted,
            @Nullable Tree tree)
            implements Request<Everything, Output> {}

    record Output(long safe, long unsafe, BigDecimal exact, double ratio, OffsetDateTime time, Optional<Shape> shape) {}

    record Fussy(int mood) implements Comparable<Fussy> {
        Fussy {
            switch (mood) {
                case 1 -> throw new IllegalArgumentException("mood must not be 1");
                case 2 -> throw new IllegalStateException("secret");
                case 3 -> throw new StackOverflowError("secret");
                case 4 ->
                    mood = URI.create("https://example.com/?key=secret&item=a b")
                            .getPort();
                case 5 -> throw new IllegalArgumentException(new IllegalStateException("secret"));
                case 6 -> throw new RequestRejected("not today");
                default -> {}
            }
        }

        @Override
        public int compareTo(Fussy other) {
            throw new AssertionError("secret");
        }
    }

    @Test
    void writes_numbers_that_javascript_would_round_as_strings() {
        Output output = new Output(
                (1L << 53) - 1,
                1L << 53,
                new BigDecimal("1.50"),
                Double.NaN,
                OffsetDateTime.parse("2030-01-31T09:30Z"),
                Optional.of(Everything.Preset.STAR));

        byte[] json = CODEC.writeReply(output);

        assertThat(new String(json, UTF_8).replace('"', '\''))
                .isEqualTo("{'safe':9007199254740991,'unsafe':'9007199254740992','exact':'1.50','ratio':'NaN',"
                        + "'time':'2030-01-31T09:30:00Z','shape':{'@type':'Preset','value':'STAR'}}");
        assertThat(CODEC.readReply(json)).isEqualTo(output);
    }

    @Test
    void a_reply_may_have_a_longer_number_than_a_request() {
        Output output = new Output(1, 0, new BigDecimal("1.003").pow(400), 0, null, Optional.empty());

        assertThat(CODEC.readReply(CODEC.writeReply(output))).isEqualTo(output);
    }

    @Test
    void a_reply_may_have_unknown_and_missing_fields() {
        assertThat(CODEC.readReply("{\"safe\":1,\"added\":[]}".getBytes(UTF_8)))
                .isEqualTo(new Output(1, 0, null, 0, null, Optional.empty()));
    }

    @Test
    void only_nullable_type_arguments_accept_null() {
        Input input = read("{'elements':[null],'nullableBox':{'content':null}}");

        assertThat(input.elements()).containsExactly((String) null);
        assertThat(input.nullableBox()).isEqualTo(new Box<>(null));
        assertRefused("{'box':{'content':null}}", "box.content must be a string, was null");
    }

    @Test
    void an_exponent_cannot_make_a_short_number_expensive() {
        assertThat(read("{'huge':1e21}").huge()).isEqualTo(BigInteger.TEN.pow(21));
        assertRefused("{'huge':1e1000}", "huge must be written in full");
        assertRefused("{'large':1e1000}", "large must be between");
        assertRefused("{'exact':1e999999999}", "exact must have an exponent between");
        assertRefused("{'exact':'1e-99999999999'}", "exact must have an exponent between");
        assertRefused("{'large':" + "9".repeat(500_000) + "}", "large must have at most 1000 characters");
    }

    @Test
    void refuses_text_that_overflows_its_parser_or_cannot_be_encoded() {
        assertRefused("{'period':'P2147483647W'}", "period must be a valid Period");
        assertRefused("{'locale':'en" + "-abcde".repeat(100) + "'}", "locale must be a valid Locale");
        assertRefused("{'text':'\\ud800'}", "text must be valid Unicode");
    }

    @Test
    void refuses_two_spellings_of_one_map_key() {
        String id = "00000000-0000-0000-0000-00000000000";

        assertRefused("{'byId':{'" + id + "a':1,'" + id + "A':2}}", "byId." + id + "A is another spelling");
        assertRefused("{'byDuration':{'PT1M':1,'PT60S':2}}", "byDuration.PT60S is another spelling");
        assertRefused("{'byNumber':{'01':1}}", "byNumber.01 must have a 32-bit integer as its key");
        assertRefused("{'byNumber':{'2147483648':1}}", "byNumber.2147483648 must have a 32-bit integer");
    }

    @Test
    void large_hash_tables_share_one_limit() {
        String set = "[" + join(6000, index -> "{'content':" + index + "}") + "]";

        assertThat(read("{'sets':[" + set + "]}").sets().get(0)).hasSize(6000);
        assertRefused("{'sets':[" + set + "," + set + "]}", "sets[1] has too many entries");
        assertRefused(
                "{'byDate':{" + join(10_001, index -> "'" + LocalDate.ofEpochDay(index) + "':1") + "}}",
                "byDate has too many entries");
    }

    @Test
    void a_long_key_is_refused_and_abbreviated() {
        assertThatExceptionOfType(InvalidJsonException.class)
                .isThrownBy(() -> read("{'byName':{'" + "k".repeat(1001) + "':1}}"))
                .withMessageEndingWith("must have a key of at most 1000 characters")
                .satisfies(refusal -> assertThat(refusal.getMessage()).hasSizeLessThan(200));
    }

    @Test
    void refuses_deep_nesting_before_it_overflows_the_stack() {
        assertRefused("[".repeat(100_000), "[0]".repeat(64) + " is nested more than 64 levels deep");
    }

    @Test
    void refuses_what_is_not_one_json_object() {
        assertRefused("null", "the body must be an object, was null");
        assertRefused("{} {}", "the body has more than one JSON value");
        assertRefused("{'text':", "the body is not valid JSON near line 1");
        assertRefused(" ", "the body is empty");
    }

    @Test
    void shows_the_reason_of_a_constructor_that_refuses_its_argument() {
        assertRefused("{'fussy':[{'mood':0},{'mood':1}]}", "fussy[1] is not valid: mood must not be 1");
        assertRefused("{'fussy':[{'mood':6}]}", "fussy[0] is not valid: not today");
    }

    @Test
    void hides_anything_else_that_the_application_throws() {
        for (String json : List.of(
                "{'fussy':[{'mood':2}]}",
                "{'fussy':[{'mood':3}]}",
                "{'fussy':[{'mood':4}]}",
                "{'fussy':[{'mood':5}]}",
                "{'sorted':[{'mood':0}]}")) {
            assertThatExceptionOfType(InvalidJsonException.class)
                    .isThrownBy(() -> read(json))
                    .withMessageEndingWith(" is not valid")
                    .withStackTraceContaining("secret");
        }
    }

    private static String join(int count, IntFunction<String> part) {
        return IntStream.range(0, count).mapToObj(part).collect(Collectors.joining(","));
    }

    private static Input read(String json) {
        return (Input) CODEC.readRequest(json.replace('\'', '"').getBytes(UTF_8));
    }

    private static void assertRefused(String json, String message) {
        assertThatExceptionOfType(InvalidJsonException.class)
                .isThrownBy(() -> read(json))
                .withMessageStartingWith(message);
    }
}
