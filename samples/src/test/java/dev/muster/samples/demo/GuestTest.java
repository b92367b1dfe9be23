package dev.muster.samples.demo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.web.WebRequest;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class GuestTest {
    @Test
    void name_and_color_come_from_the_query() {
        assertThat(guest(Map.of("name", "Swift Owl", "colour", "#0f766e")))
                .isEqualTo(new Guest("Swift Owl", "#0f766e"));
    }

    @Test
    void a_guest_without_parameters_gets_a_default_name() {
        assertThat(guest(Map.of())).isEqualTo(new Guest("Guest", "#7a7f8c"));
    }

    @Test
    void control_characters_and_invalid_colors_are_dropped() {
        Guest guest = guest(Map.of("name", "\u0000Owl\n", "colour", "red;background:url(x)"));

        assertThat(guest).isEqualTo(new Guest("Owl", "#7a7f8c"));
    }

    @Test
    void a_long_name_is_truncated_at_a_code_point_boundary() {
        Guest guest = guest(Map.of("name", "\uD83E\uDD89".repeat(30)));

        assertThat(guest.name()).isEqualTo("\uD83E\uDD89".repeat(Guest.MAX_NAME_LENGTH));
    }

    private static Guest guest(Map<String, String> query) {
        return Guest.fromRequest(new WebRequest("GET", "/api/events", Map.of(), query, ""));
    }
}
