package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.muster.runtime.shutdown.NodeShutdown;
import java.time.Duration;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Down;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

@Tag("real-time")
class DownedNodeTest {
    private final Logger log = (Logger) LoggerFactory.getLogger(NodeShutdown.class);
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();

    @BeforeEach
    void captureWarnings() {
        lines.start();
        log.setLevel(Level.WARN);
        log.addAppender(lines);
    }

    @AfterEach
    void restoreLog() {
        log.detachAppender(lines);
        log.setLevel(null);
    }

    @Test
    void a_downed_node_warns_once_that_its_process_needs_a_restart() {
        try (Node node = Node.named("downed").start()) {
            Cluster cluster = Cluster.get(node.system());

            cluster.manager().tell(new Down(cluster.selfMember().address()));

            assertThat(node.system().getWhenTerminated()).succeedsWithin(Duration.ofMinutes(2));
        }
        assertThat(lines.list).singleElement().satisfies(line -> {
            assertThat(line.getLevel()).isEqualTo(Level.WARN);
            assertThat(line.getFormattedMessage()).contains("was downed", "serves nothing", "Restart its process");
        });
    }

    @Test
    void a_node_that_is_closed_does_not_warn() {
        Node.named("closed").start().close();

        assertThat(lines.list).isEmpty();
    }
}
