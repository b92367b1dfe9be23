package dev.muster.membership.log;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class OneLineLoggerTest {
    private final Logger backend = (Logger) LoggerFactory.getLogger(OneLineLoggerTest.class);
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>() {
        @Override
        protected void append(ILoggingEvent line) {
            line.getCallerData(); // Caller data is computed lazily from the stack, so capture it now.
            super.append(line);
        }
    };
    private final org.slf4j.Logger logger = OneLineLogger.of(OneLineLoggerTest.class);

    @BeforeEach
    void listen() {
        lines.start();
        backend.addAppender(lines);
    }

    @AfterEach
    void stop() {
        backend.detachAppender(lines);
    }

    @Test
    void escapes_line_breaks_in_log_arguments() {
        logger.error("[{}] of {}", "a\nb", List.of("\u001b[31mred"));

        assertThat(lines.list)
                .singleElement()
                .returns("[a\\nb] of [\\u001b[31mred]", ILoggingEvent::getFormattedMessage)
                .returns(OneLineLoggerTest.class.getName(), ILoggingEvent::getLoggerName);
    }

    @Test
    void logs_an_exception_with_its_stack_trace() {
        logger.error("[{}] failed", "cart", new IllegalStateException("no\nmore"));

        assertThat(lines.list).singleElement().satisfies(line -> {
            assertThat(line.getFormattedMessage()).isEqualTo("[cart] failed");
            assertThat(line.getThrowableProxy().getMessage()).isEqualTo("java.lang.IllegalStateException: no\\nmore");
            assertThat(line.getThrowableProxy().getStackTraceElementProxyArray())
                    .isNotEmpty();
            assertThat(line.getCallerData()[0].getMethodName()).isEqualTo("logs_an_exception_with_its_stack_trace");
        });
    }
}
