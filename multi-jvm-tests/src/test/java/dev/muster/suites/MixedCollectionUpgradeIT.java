package dev.muster.suites;

import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.Release;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Nodes of this build and of the previous release replace each other, in both directions, while writes continue. */
@Tag("slow")
class MixedCollectionUpgradeIT {
    @BeforeAll
    static void unpack() throws IOException, InterruptedException {
        FormerMuster.unpack(FormerMuster.PREVIOUS);
    }

    @Test
    @ClusterTest(
            nodes = 3,
            release = FormerMuster.PREVIOUS,
            jvmFlags = {DowningFlags.LATE, DowningFlags.PATIENT})
    void replicated_data_stays_exact_while_nodes_of_both_releases_join_and_leave(Cluster cluster) {
        cluster.awaitAllUp();
        BusyWrites writes = BusyWrites.begin(cluster);
        Release previous = Release.of(Path.of(FormerMuster.PREVIOUS));

        replace(cluster, writes, "n1", Release.present());
        replace(cluster, writes, "n2", Release.present());
        replace(cluster, writes, "n3", previous);
        replace(cluster, writes, "n1", previous);
        replace(cluster, writes, "n2", Release.present());

        writes.requireExactValues();
    }

    private static void replace(Cluster cluster, BusyWrites writes, String name, Release release) {
        ClusterNode node = cluster.node(name);
        List<String> sessions = writes.stopOn(node);
        UpgradeInFlightIT.replace(cluster, node, release);
        writes.startOn(node);
        writes.requireReplicatedWhileWriting();
        cluster.awaitOnAll(
                "the sessions of " + name + " are gone",
                member -> BusyWriter.sessionKeys(member).stream().noneMatch(sessions::contains));
    }
}
