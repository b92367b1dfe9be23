package dev.muster.sharding.observation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class TraceContextTest {
    private static final String PARENT = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

    @Test
    void both_headers_come_back_as_they_were() {
        String context = TraceContext.of(PARENT, "a=1, b=2");

        assertThat(TraceContext.parent(context)).isEqualTo(PARENT);
        assertThat(TraceContext.state(context)).isEqualTo("a=1, b=2");
        assertThat(TraceContext.state(TraceContext.of(PARENT, ""))).isNull();
    }

    @Test
    void what_no_reader_of_a_frame_would_take_is_left_out() {
        assertThat(TraceContext.of(PARENT, "a=" + "1".repeat(TraceContext.LONGEST)))
                .isEqualTo(PARENT);
        assertThat(TraceContext.of(PARENT, "a=\u00e4")).isEqualTo(PARENT);
        assertThat(TraceContext.of("0".repeat(TraceContext.LONGEST + 1), "a=1")).isEmpty();
        assertThat(TraceContext.of(null, "a=1")).isEmpty();
    }
}
