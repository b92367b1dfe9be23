package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import dev.muster.testkit.Release;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests live updates between current nodes and those of {@link FormerMuster#PREVIOUS}, in both directions. */
@Tag("slow")
class LiveUpdatesUpgradeIT {
    static final class Setup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.entity(Score.class, Score::new).topics();
        }
    }

    @BeforeAll
    static void unpack() throws IOException, InterruptedException {
        FormerMuster.unpack(FormerMuster.PREVIOUS);
    }

    @Test
    @ClusterTest(
            nodes = 2,
            setup = Setup.class,
            release = FormerMuster.PREVIOUS,
            jvmFlags = {DowningFlags.LATE, DowningFlags.PATIENT})
    void subscriptions_continue_whichever_release_owns_their_source(Cluster cluster) {
        ClusterNode owner = cluster.node("n1");
        LiveLoad load = LiveLoad.begin(cluster, "upgrade", owner);

        replace(load, cluster.node("n2"), Release.present());
        replace(load, owner, Release.of(Path.of(FormerMuster.PREVIOUS)));

        load.finish();
    }

    private static void replace(LiveLoad load, ClusterNode node, Release release) {
        load.detach(node);
        node.stop();
        node.restart(release);
        load.reattach(node);
    }
}
