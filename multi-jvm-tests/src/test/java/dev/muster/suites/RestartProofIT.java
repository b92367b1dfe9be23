package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Each node has a lock directory of its own that survives its restarts, as in the deployment files. No member is ever
 * downed for being silent here, so only a restarted process's proof can remove its predecessor.
 */
@Tag("slow")
@ClusterTest(
        nodes = 3,
        entities = Counter.class,
        setup = RestartProofIT.Setup.class,
        jvmFlags = {"-Dmuster.downing.local.stable-after=1h", "-Dmuster.downing.lan.stable-after=1h"})
class RestartProofIT {
    static final class Setup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            System.setProperty(
                    "muster.downing.lock-directory",
                    Path.of("target", "node-locks", name).toAbsolutePath().toString());
            ConfigFactory.invalidateCaches();
        }
    }

    @Test
    void a_restarted_process_proves_the_exit_of_its_predecessor(Cluster cluster) {
        cluster.awaitAllUp();
        ClusterNode survivor = cluster.node("n1");
        cluster.node("n3").kill();
        cluster.during(
                "nothing proves the exit",
                Duration.ofSeconds(5),
                () -> survivor.call(node -> node.membership().members().size()) == 3);

        cluster.node("n3").restart();

        cluster.awaitAllUp();
        assertThat(cluster.nodes())
                .anyMatch(member ->
                        member.call(node -> !node.membership().decisions().isEmpty()));
    }
}
