package dev.muster.runtime.pekko;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.event.Logging;
import org.apache.pekko.event.LoggingAdapter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

@Tag("slow")
@Tag("real-time")
class PekkoLogTest {
    private final ActorSystem system = ActorSystem.create(
            "log",
            ConfigFactory.parseString("pekko.use-slf4j = off, pekko.loglevel = INFO, pekko.loggers = [\""
                            + PekkoLog.class.getName() + "\"]")
                    .withFallback(ConfigFactory.load()));
    private final Queue<ILoggingEvent> lines = new ConcurrentLinkedQueue<>();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent line) {
            lines.add(line);
        }
    };
    private final List<Logger> loggers = Stream.of(Cluster.class, PekkoLogTest.class)
            .map(type -> (Logger) LoggerFactory.getLogger(type))
            .toList();

    @BeforeEach
    void listen() {
        appender.start();
        loggers.forEach(logger -> {
            logger.setLevel(Level.DEBUG);
            logger.addAppender(appender);
        });
    }

    @AfterEach
    void stop() {
        loggers.forEach(logger -> {
            logger.detachAppender(appender);
            logger.setLevel(null);
        });
        system.terminate();
    }

    @Test
    void routine_pekko_messages_are_demoted_to_debug_and_application_messages_are_not() {
        Logging.getLogger(system, Cluster.class).info("No seed-nodes configured");
        LoggingAdapter application = Logging.getLogger(system, PekkoLogTest.class);
        application.info("open");
        application.warning("a\nb");
        application.error(new IllegalStateException("c\nd"), "closed");

        await().atMost(Duration.ofMinutes(1)).until(() -> lines.size() == 4);
        assertThat(lines)
                .extracting(ILoggingEvent::getLevel, ILoggingEvent::getFormattedMessage)
                .map(Object::toString)
                .containsExactly(
                        "(DEBUG, \"No seed-nodes configured\")",
                        "(INFO, \"open\")",
                        "(WARN, \"a\\nb\")",
                        "(ERROR, \"closed\")");
        assertThat(lines)
                .last()
                .satisfies(line -> assertThat(line.getThrowableProxy().getMessage())
                        .isEqualTo("java.lang.IllegalStateException: c\\nd"));
    }
}
