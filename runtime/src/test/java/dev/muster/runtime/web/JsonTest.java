package dev.muster.runtime.web;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.Optional;
import org.junit.jupiter.api.Test;

class JsonTest {
    @Test
    void escapes_characters_that_would_end_a_string_a_line_or_a_script() {
        assertThat(Json.quote("\"\\\n\t</script>\u2028\u2029"))
                .isEqualTo("\"\\\"\\\\\\u000a\\u0009\\u003c/script>\\u2028\\u2029\"");
    }

    @Test
    void keeps_letters_and_escapes_surrogates() {
        assertThat(Json.quote("é€\uD83D\uDE00\uD83D")).isEqualTo("\"é€\\ud83d\\ude00\\ud83d\"");
    }

    @Test
    void a_text_longer_than_any_buffer_is_escaped_completely() {
        assertThat(Json.quote("a<".repeat(20_000))).isEqualTo('"' + "a\\u003c".repeat(20_000) + '"');
    }

    record Answer(int choice, Optional<String> comment) {}

    @Test
    void reads_a_body_and_names_an_invalid_field() {
        assertThat(Json.parse("{\"choice\":2}", Answer.class)).isEqualTo(new Answer(2, Optional.empty()));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Json.parse("{\"choice\":\"two\"}", Answer.class))
                .withMessageContaining("choice");
        assertThatIllegalArgumentException().isThrownBy(() -> Json.parse("", Answer.class));
    }

    sealed interface Move {}

    record Pass(int turn) implements Move {}

    @Test
    void reads_what_it_writes() {
        assertThat(Json.parse(Json.of(new Pass(1)), Pass.class)).isEqualTo(new Pass(1));
        assertThat(Json.parse(Json.of(new Pass(1)), Move.class)).isEqualTo(new Pass(1));
        assertThat(Json.parse(Json.of(7L), long.class)).isEqualTo(7);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Json.parse("{\"@type\":\"Other\",\"turn\":1}", Pass.class));
    }

    @Test
    void an_unsupported_type_is_not_blamed_on_the_client() {
        assertThatIllegalStateException().isThrownBy(() -> Json.parse("{}", Thread.class));
    }

    @Test
    void a_void_reply_is_null() {
        assertThat(Json.of(null)).isEqualTo("null");
    }

    @Test
    void a_problem_has_status_title_and_detail() {
        assertThat(new String(WebResponse.problem(404, "no <b>").body(), UTF_8))
                .isEqualTo("{\"status\":404,\"title\":\"Not Found\",\"detail\":\"no \\u003cb>\"}");
    }
}
