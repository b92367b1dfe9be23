package dev.muster.crdt.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Dot;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Write;
import dev.muster.membership.wire.MalformedFrameException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class LogRecordTest {
    /**
     * A snapshot of the prefix "k", in which replica 7 has written three times and the set "k" contains its second
     * write.
     */
    private static final byte[] FORMAT_1 = HexFormat.of()
            .parseHex("010101" + "01016b" + "0105" + "010000000000000007" + "010102016b02012a" + "0000"
                    + "010000000000000007" + "01010102");

    @Test
    void the_storage_format_is_stable() {
        Write write = new Write(new Dot(7, 2), new Key("k", Key.Type.SET), new byte[] {42});
        LogRecord.Part part = new LogRecord.Part(
                5, new Delta(List.of(write), List.of(), CausalContext.EMPTY), CausalContext.of(7, 1, 3));
        LogRecord record = new LogRecord(true, true, DurableKeyPrefixes.parse("keys", List.of("k")), List.of(part));

        assertThat(record.encode()).isEqualTo(FORMAT_1);
        assertThat(LogRecord.decode(FORMAT_1)).isEqualTo(record);
    }

    @Test
    void a_truncated_record_is_rejected() {
        for (int length = 0; length < FORMAT_1.length; length++) {
            byte[] part = Arrays.copyOf(FORMAT_1, length);
            assertThatThrownBy(() -> LogRecord.decode(part)).isInstanceOf(MalformedFrameException.class);
        }
    }
}
