package dev.muster.runtime.web;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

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

    @Test
    void a_problem_has_status_title_and_detail() {
        assertThat(new String(WebResponse.problem(404, "no <b>").body(), UTF_8))
                .isEqualTo("{\"status\":404,\"title\":\"Not Found\",\"detail\":\"no \\u003cb>\"}");
    }
}
