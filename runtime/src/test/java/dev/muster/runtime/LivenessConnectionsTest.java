package dev.muster.runtime;

import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.ActorSelection;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
@Tag("extended")
class LivenessConnectionsTest {
    @TempDir
    private Path data;

    /** A node becomes a voter without any event from Pekko, and only a voter keeps such connections. */
    @Test
    void the_last_node_to_join_also_watches_for_the_exit_of_the_others() {
        try (Node first = builder().start();
                Node last = builder().seeds(first.self().node().address()).start()) {
            for (Node node : List.of(first, last)) {
                ActorSelection connections = node.system()
                        .classicSystem()
                        .actorSelection("/system/cluster/core/daemon/downingProvider/assistant/*");
                await().atMost(Duration.ofSeconds(30))
                        .ignoreExceptions()
                        .until(() -> connections
                                        .resolveOne(Duration.ofSeconds(1))
                                        .toCompletableFuture()
                                        .join()
                                != null);
            }
        }
    }

    private Node.Builder builder() {
        return Node.named("shop").host("127.0.0.1").port(0).data(data);
    }
}
