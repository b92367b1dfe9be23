package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.typesafe.config.ConfigFactory;
import dev.muster.runtime.node.MusterVersion;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Tag("real-time")
class NodeLogTest {
    private final Logger root = (Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
    private final Level usual = root.getLevel();
    private final Queue<ILoggingEvent> lines = new ConcurrentLinkedQueue<>();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent line) {
            lines.add(line);
        }
    };

    @TempDir
    private Path data;

    @BeforeEach
    void listen() {
        appender.start();
        root.addAppender(appender);
        root.setLevel(Level.INFO);
    }

    @AfterEach
    void stop() {
        root.setLevel(usual);
        root.detachAppender(appender);
    }

    @Test
    void a_misspelled_system_property_causes_a_warning_and_the_node_starts() {
        System.setProperty("muster.join-timeuot", "5s");
        ConfigFactory.invalidateCaches();
        try {
            Node.named("demo").start().close();
        } finally {
            System.clearProperty("muster.join-timeuot");
            ConfigFactory.invalidateCaches();
        }

        assertThat(lines)
                .filteredOn(line -> line.getLevel().equals(Level.WARN))
                .extracting(ILoggingEvent::getFormattedMessage)
                .containsOnlyOnce("The system property muster.join-timeuot matches no Muster setting; did you "
                        + "mean muster.join-timeout?");
    }

    @Test
    void a_start_and_a_graceful_stop_log_no_warning_and_no_pekko_message() {
        String here;
        String there;
        try (Node first = tallies().start()) {
            here = first.self().node().address();
            first.entity(Tally.class, "visits").await(new Tally.Add(2));
            try (Node second = tallies().seeds(here).start()) {
                there = second.self().node().address();
                second.entity(Tally.class, "visits").await(new Tally.Add(2));
            }
        }

        // This warning reports a busy machine, whatever the node is doing.
        lines.removeIf(line -> line.getFormattedMessage().contains("Scheduled sending of heartbeat was delayed"));
        assertThat(lines)
                .noneMatch(line -> line.getLevel().isGreaterOrEqual(Level.WARN))
                .noneMatch(line -> line.getLoggerName().startsWith("org.apache.pekko"));
        String journal = data.resolve("journal.db").toAbsolutePath().toString();
        List<String> told =
                lines.stream().map(ILoggingEvent::getFormattedMessage).toList();
        assertThat(told)
                .contains(
                        "Starting Muster " + MusterVersion.current() + " at " + here
                                + " in the cluster [demo], profile local, journal " + journal + " (new)",
                        "Starting Muster " + MusterVersion.current() + " at " + there
                                + " in the cluster [demo], profile local, journal " + journal + " (1 entity)",
                        "[" + there + "] is up; members: 2",
                        "[" + there + "] has left; members: 1");
    }

    private Node.Builder tallies() {
        return Node.named("demo").data(data).entity(Tally.class, Tally::new);
    }
}
