package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import dev.muster.testkit.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests live updates in a cluster that still has nodes of {@link FormerMuster#WITH_WORKFLOWS}, which lacks them. */
@Tag("slow")
class LiveUpdatesUpgradeIT {
    /** Enables topics on the nodes whose Muster has them. */
    static final class Setup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.entity(Score.class, Score::new);
            if (Arrays.stream(Node.Builder.class.getMethods())
                    .anyMatch(method -> method.getName().equals("topics"))) {
                node.topics();
            }
        }
    }

    @BeforeAll
    static void unpack() throws IOException, InterruptedException {
        FormerMuster.unpack(FormerMuster.WITH_WORKFLOWS);
    }

    @Test
    @ClusterTest(
            nodes = 2,
            setup = Setup.class,
            release = FormerMuster.WITH_WORKFLOWS,
            jvmFlags = {DowningFlags.LATE, DowningFlags.PATIENT})
    void topics_work_beside_former_nodes_and_a_watch_waits_until_its_owner_is_upgraded(Cluster cluster)
            throws IOException {
        List<ClusterNode> formerNodes = cluster.nodes();
        ClusterNode owner = cluster.node("n2");
        cluster.awaitAllUp();
        // During a rollout, shards that are new go to upgraded nodes, so the score is placed first.
        String scoreId = LiveLoad.findScore(cluster, "upgrade", owner);
        ClusterNode client = cluster.start(Release.present());
        cluster.awaitAllUp();

        LiveLoad load = LiveLoad.begin(cluster, "upgrade", List.of(client), scoreId, "news");
        cluster.await("the former owner accepts writes and the topic delivers", Cluster.PATIENCE, () -> {
            LiveRecording recording = LiveLoad.recordingOf(client);
            return recording.writes().size() >= 20 && recording.topic().size() >= 20;
        });
        cluster.during("the score's subscribers wait", Duration.ofSeconds(12), () -> {
            LiveRecording recording = LiveLoad.recordingOf(client);
            return recording.watch().isEmpty()
                    && recording.events().isEmpty()
                    && recording.failures().isEmpty();
        });
        assertThat(cluster.ownerOf(Score.class, scoreId)).isEqualTo(owner);
        for (ClusterNode node : formerNodes) {
            // Pekko's shard coordinator logs an error for each retry on a busy machine.
            assertThat(Files.readAllLines(node.log()))
                    .noneMatch(line -> line.contains("ERROR") && !line.contains("ShardCoordinator"));
        }

        owner.stop();
        owner.restart(Release.present());
        cluster.awaitAllUp();
        load.awaitProgress(List.of(client));
        load.finish();
    }
}
