package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.formation.Formation;
import java.util.List;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that processes that start simultaneously with the same seed list form a single cluster. */
class FormationIT {
    @Nested
    @Tag("chaos")
    @ClusterTest(
            nodes = 3,
            formation = Formation.TOGETHER,
            jvmFlags = {DowningFlags.LATE, DowningFlags.PATIENT})
    class Three {
        @Test
        void nodes_that_start_at_the_same_moment_form_one_cluster(Cluster cluster) {
            requireOneCluster(cluster);
        }
    }

    @Nested
    @Tag("chaos")
    @ClusterTest(nodes = 4, formation = Formation.TOGETHER)
    class Four {
        @RepeatedTest(2)
        void nodes_that_start_at_the_same_moment_form_one_cluster(Cluster cluster) {
            requireOneCluster(cluster);
        }
    }

    @Nested
    @Tag("chaos")
    @ClusterTest(nodes = 5, formation = Formation.TOGETHER)
    class Five {
        @Test
        void nodes_that_start_at_the_same_moment_form_one_cluster(Cluster cluster) {
            requireOneCluster(cluster);
        }
    }

    private static void requireOneCluster(Cluster cluster) {
        cluster.awaitAllUp();
        List<String> runs = NodeIds.seenBy(cluster.node("n1"));
        assertThat(runs).hasSameSizeAs(cluster.nodes());
        assertThat(cluster.nodes())
                .allSatisfy(node -> assertThat(NodeIds.seenBy(node))
                        .as("seen by %s", node.name())
                        .isEqualTo(runs));
    }
}
