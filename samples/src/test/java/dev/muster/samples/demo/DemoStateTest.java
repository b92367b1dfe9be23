package dev.muster.samples.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.UncheckedIOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class DemoStateTest {
    private static final DemoState STATE = new DemoState(
            "n1",
            "127.0.0.1:1#a",
            new DemoState.Visits(7, "n2", true),
            3,
            42,
            1,
            List.of("pear"),
            "sun",
            List.of(new DemoState.MemberView("n1", "127.0.0.1:1", "up", true, "http://127.0.0.1:2", 42)),
            List.of(new DemoState.Tab("s", "</script>\"", "#0f766e", "n1")),
            List.of(new DemoState.TimelineEvent(1, "2026-11-24T00:00:00Z", "owner", "visits lives on n2")));

    @Test
    void the_state_survives_a_json_round_trip() {
        assertThat(DemoState.fromJson(DemoState.toJson(STATE), DemoState.class)).isEqualTo(STATE);
    }

    @Test
    void the_json_has_the_field_names_that_the_page_reads() {
        assertThat(DemoState.toJson(STATE))
                .contains("\"visits\":{\"total\":7,\"owner\":\"n2\",\"answering\":true}", "\"clicks\":3")
                .contains("\"web\":\"http://127.0.0.1:2\"", "\"reachable\":true", "\"tab\":\"s\"")
                .doesNotContain("\n");
        assertThat(DemoState.toJson(new DemoState.Total(-7))).isEqualTo("{\"total\":-7}");
    }

    @Test
    void invalid_json_is_rejected() {
        assertThatThrownBy(() -> DemoState.fromJson("<html>", DemoState.class))
                .isInstanceOf(UncheckedIOException.class);
    }
}
