package dev.muster.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class EventParserTest {
    private final List<String> events = new ArrayList<>();
    private final EventParser parser =
            new EventParser(100, (name, data) -> events.add(name + "=" + new String(data, UTF_8)));

    @Test
    void events_can_be_split_at_any_byte() throws IOException {
        String stream = "retry: 5\n\n:\n\ndata: é\r\ndata:2\r\n\r\nevent: failed\rdata: {}\r\rdata: unfinished\n";

        for (byte next : stream.getBytes(UTF_8)) {
            parser.read(ByteBuffer.wrap(new byte[] {next}));
        }

        assertThat(events).containsExactly("=é\n2", "failed={}");
    }

    @Test
    void a_line_that_never_ends_is_refused() {
        assertThatThrownBy(() -> parser.read(ByteBuffer.allocate(1 << 20)))
                .isInstanceOf(Exchange.TooLargeException.class);
    }
}
