package dev.muster.runtime.web;

import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.Map;
import org.junit.jupiter.api.Test;

class WebRequestTest {
    @Test
    void reading_a_missing_path_parameter_fails_with_a_hint_about_query() {
        WebRequest request = new WebRequest("GET", "/cart", Map.of(), Map.of("id", "c1"), "");

        assertThatIllegalStateException()
                .isThrownBy(() -> request.parameter("id"))
                .withMessage("the route of /cart has no segment {id}; to read a query parameter, use query(\"id\")");
    }
}
