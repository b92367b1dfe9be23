package dev.muster.spring.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class ConsumedBodiesTest {
    private static final byte[] NOTHING_LEFT = new byte[0];

    @Test
    void a_chunked_json_body_that_a_filter_has_read_is_not_taken_for_an_empty_object() {
        Map<String, String> headers = Map.of("Transfer-Encoding", "chunked", "Content-Type", "application/json");

        assertThat(ConsumedBodies.replaceIfConsumed(NOTHING_LEFT, -1, headers::get))
                .isEqualTo(ConsumedBodies.placeholder());
    }

    @Test
    void a_request_that_announces_no_body_stays_empty() {
        assertThat(ConsumedBodies.replaceIfConsumed(NOTHING_LEFT, -1, Map.of("Transfer-Encoding", "chunked")::get))
                .isEmpty();
        assertThat(ConsumedBodies.replaceIfConsumed(NOTHING_LEFT, -1, Map.of("Content-Type", "application/json")::get))
                .isEmpty();
    }
}
