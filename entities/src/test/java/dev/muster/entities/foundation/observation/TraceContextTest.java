package dev.muster.entities.foundation.observation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TraceContextTest {
    private static final String PARENT = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

    @Test
    void both_headers_survive_a_round_trip() {
        String context = TraceContext.fromHeaders(PARENT, "a=1, b=2");

        assertThat(TraceContext.traceparentOf(context)).isEqualTo(PARENT);
        assertThat(TraceContext.tracestateOf(context)).isEqualTo("a=1, b=2");
        assertThat(TraceContext.tracestateOf(TraceContext.fromHeaders(PARENT, "")))
                .isNull();
    }

    @Test
    void headers_that_a_frame_reader_would_reject_are_omitted() {
        assertThat(TraceContext.fromHeaders(PARENT, "a=" + "1".repeat(TraceContext.MAX_LENGTH)))
                .isEqualTo(PARENT);
        assertThat(TraceContext.fromHeaders(PARENT, "a=\u00e4")).isEqualTo(PARENT);
        assertThat(TraceContext.fromHeaders("0".repeat(TraceContext.MAX_LENGTH + 1), "a=1"))
                .isEmpty();
        assertThat(TraceContext.fromHeaders(null, "a=1")).isEmpty();
    }
}
