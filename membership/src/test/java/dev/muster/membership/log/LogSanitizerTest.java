package dev.muster.membership.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogSanitizerTest {
    private static final String FORGED = "x\n12:00 ERROR all is lost";

    @ParameterizedTest
    @ValueSource(strings = {"", "visits/ä 1", "Zoë \uD83D\uDE00", "two\twords", "C:\\new"})
    void leaves_ordinary_text_unchanged(String text) {
        assertThat(LogSanitizer.sanitize(text)).isSameAs(text);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "\n",
                "\r",
                "\u001b[31m",
                "\u009b31m",
                "\b\b\b",
                "\u0085",
                "\u2028",
                "\u2029",
                "\u202e",
                "\u0000",
                "\u007f"
            })
    void escapes_line_breaks_and_other_control_characters(String harmful) {
        assertThat(LogSanitizer.sanitize("a" + harmful + "b")).matches("a\\\\[ -~]+b");
    }

    @Test
    void returns_the_same_exception_if_its_message_is_safe() {
        Throwable failure = new IllegalStateException("no", new IllegalArgumentException("neither"));

        assertThat(LogSanitizer.sanitize(failure)).isSameAs(failure);
        assertThat(LogSanitizer.sanitize((Throwable) null)).isNull();
    }

    @Test
    void sanitized_exception_keeps_type_and_stack_trace_but_escapes_messages() {
        Throwable failure = new IllegalStateException("no", new IllegalArgumentException(FORGED));
        failure.addSuppressed(new IllegalArgumentException(FORGED, failure));

        String printed = printed(LogSanitizer.sanitize(failure));

        assertThat(printed.lines())
                .contains("java.lang.IllegalStateException: no")
                .anyMatch(line -> line.contains("java.lang.IllegalArgumentException: x\\n12:00 ERROR all is lost"))
                .anyMatch(line -> line.contains("at " + LogSanitizerTest.class.getName()))
                .noneMatch(line -> line.startsWith("12:00"));
    }

    private static String printed(Throwable failure) {
        StringWriter text = new StringWriter();
        failure.printStackTrace(new PrintWriter(text));
        return text.toString();
    }
}
