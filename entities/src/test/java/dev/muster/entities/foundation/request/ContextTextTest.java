package dev.muster.entities.foundation.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entities.foundation.observation.TraceContext;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.sharding.RequestContext;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ContextTextTest {
    private static final RequestContext LARGEST =
            RequestContext.of("k", "é".repeat(290)).with("a.b-c_d", "=x= ".repeat(2));

    @Test
    void the_largest_context_fits_the_fields_that_earlier_releases_read() {
        assertThat(ContextText.decode(ContextText.encode(LARGEST))).isEqualTo(LARGEST);
        assertThat(ContextText.encode(LARGEST).getBytes(StandardCharsets.UTF_8)).hasSize(TraceContext.MAX_LENGTH - 1);
        assertThatThrownBy(() -> LARGEST.with("x", "")).hasMessageContaining("at most 600 bytes");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ann\ntenant=other", "a\rb", "a\0", "\u0085", "\u2028", "\uD800"})
    void a_value_cannot_forge_an_entry_or_a_log_line(String value) {
        assertThatThrownBy(() -> RequestContext.of("user", value)).isInstanceOf(IllegalArgumentException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"user", "=ann", "a b=c", "a=b\n"})
    void malformed_text_is_a_malformed_frame(String text) {
        assertThatThrownBy(() -> ContextText.decode(text)).isInstanceOf(MalformedFrameException.class);
    }
}
