package dev.muster.runtime.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.MethodSource;

class SocketMessageFuzzTest {
    static Stream<byte[]> messages() {
        return Stream.of("1 GET /a?b=c\nAccept: */*\n\n", "999999999 POST /\nidempotency-key: k\n\n\n{}", "7 CANCEL")
                .map(text -> text.getBytes(StandardCharsets.UTF_8));
    }

    @MethodSource("messages")
    @FuzzTest(maxDuration = "30s")
    void a_message_is_refused_or_has_only_allowed_parts(byte[] bytes) {
        SocketMessage message;
        try {
            message = SocketMessage.parse(bytes == null ? new byte[0] : bytes);
        } catch (Refusal refused) {
            assertThat(refused.reason()).isEqualTo(Refusal.Reason.MALFORMED);
            return;
        }
        assertThat(message.id()).isPositive();
        assertThat(message.method() + " " + message.target()).matches("(GET|POST) /[!-~&&[^#]]*|CANCEL ");
        message.headers().forEach((name, value) -> {
            assertThat(SocketMessage.HEADERS).anyMatch(name::equalsIgnoreCase);
            assertThat(value).matches("[ -~]*");
        });
        assertThat(bytes).endsWith(message.body().length == 0 ? bytes : message.body());
    }
}
