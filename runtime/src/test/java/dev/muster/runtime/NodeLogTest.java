package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import com.typesafe.config.ConfigFactory;
import dev.muster.runtime.node.MusterVersion;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;

@Tag("real-time")
@Tag("extended")
class NodeLogTest {
    @AutoClose
    private final CapturedLog log = new CapturedLog(Logger.ROOT_LOGGER_NAME, Level.INFO);

    @TempDir
    private Path data;

    @Test
    void a_misspelled_system_property_stops_the_start() {
        System.setProperty("muster.join-timeuot", "5s");
        ConfigFactory.invalidateCaches();
        try {
            assertThatThrownBy(() -> Node.named("demo").start().close())
                    .isInstanceOf(StartFailure.class)
                    .hasMessageContainingAll("muster.join-timeuot matches no", "write muster.join-timeout");
        } finally {
            System.clearProperty("muster.join-timeuot");
            ConfigFactory.invalidateCaches();
        }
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

        assertThat(log.events())
                // This warning reports a busy machine, whatever the node is doing.
                .filteredOn(line -> !line.getFormattedMessage().contains("Scheduled sending of heartbeat was delayed"))
                .noneMatch(line -> line.getLevel().isGreaterOrEqual(Level.WARN))
                .noneMatch(line -> line.getLoggerName().startsWith("org.apache.pekko"));
        String journal = data.resolve("journal.db").toAbsolutePath().toString();
        assertThat(log.messages())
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
