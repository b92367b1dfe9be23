package dev.muster.persistence.postgresql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.persistence.store.SerializedValue;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class RowFormatTest {
    @Test
    void an_event_has_the_bytes_that_a_data_output_stream_writes() throws IOException {
        for (String text : List.of("", "E", "\0", "\u007f", "\u0080", "\ud83d\ude00", "\ud83d", "m".repeat(65_535))) {
            ByteArrayOutputStream expected = new ByteArrayOutputStream();
            DataOutputStream out = new DataOutputStream(expected);
            out.writeByte(1);
            out.writeLong(-5);
            out.writeUTF(text);
            out.writeUTF("adapter");
            out.writeInt(2);
            out.writeInt(7);
            out.writeUTF(text);
            out.write(new byte[] {1, 2});
            out.writeInt(-1);

            byte[] body = RowFormat.encodeEvent(new RowFormat.EventBody(
                    -5, text, "adapter", new SerializedValue(7, text, new byte[] {1, 2}), SerializedValue.ABSENT));

            assertThat(body).isEqualTo(expected.toByteArray());
        }
    }

    @Test
    void a_manifest_that_is_too_long_is_refused() {
        assertThatThrownBy(() -> RowFormat.encodeValues(new SerializedValue(7, "m".repeat(65_536), new byte[0])))
                .hasMessage("a manifest must have at most 65,535 bytes");
    }
}
