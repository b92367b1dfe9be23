package dev.muster.crdt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class CrdtSettingsTest {
    @Test
    void an_out_of_range_value_is_rejected_with_its_name_and_range() {
        assertThatThrownBy(() -> CrdtSettings.lan().withBufferBytes(1))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("bufferBytes must be 65536 to 1073741824, was 1");
        assertThatThrownBy(() -> CrdtSettings.lan().withFlushInterval(Duration.ZERO))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("flushInterval");
    }

    @Test
    void flush_retransmit_and_digest_intervals_must_be_in_ascending_order() {
        assertThatThrownBy(() -> CrdtSettings.lan().withFlushInterval(Duration.ofSeconds(1)))
                .hasMessageContaining("retransmitAfter");
        assertThatThrownBy(() -> CrdtSettings.lan().withDigestInterval(Duration.ofMillis(1)))
                .hasMessageContaining("digestInterval");
        assertThat(CrdtSettings.local().flushInterval())
                .isLessThan(CrdtSettings.lan().flushInterval());
    }
}
