package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import dev.muster.runtime.shutdown.NodeShutdown;
import java.time.Duration;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Down;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
class DownedNodeTest {
    @AutoClose
    private final CapturedLog log = CapturedLog.warningsOf(NodeShutdown.class);

    @Test
    void a_downed_node_warns_once_that_its_process_needs_a_restart() {
        try (Node node = Node.named("downed").start()) {
            Cluster cluster = Cluster.get(node.system());

            cluster.manager().tell(new Down(cluster.selfMember().address()));

            assertThat(node.system().getWhenTerminated()).succeedsWithin(Duration.ofMinutes(2));
        }
        assertThat(log.events()).singleElement().satisfies(line -> {
            assertThat(line.getLevel()).isEqualTo(Level.WARN);
            assertThat(line.getFormattedMessage()).contains("was downed", "serves nothing", "Restart its process");
        });
    }
}
