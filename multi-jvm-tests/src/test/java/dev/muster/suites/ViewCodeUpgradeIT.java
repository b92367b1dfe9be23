package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.runtime.View;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import dev.muster.testkit.Release;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The releases differ only in a class that the view's function calls, so they share one table. */
@Tag("slow")
class ViewCodeUpgradeIT {
    private static final int RACKS = 450;
    private static final View<Row> RACK_ROWS = View.ofState(
                    "racks",
                    Listing.Rack.class,
                    Row.class,
                    (id, count) -> Optional.of(new Row(ListingEdition.number())))
            .index(Row::edition);

    record Row(int edition) {}

    static final class Setup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.entity(Listing.Rack.class, Listing.Rack::new).view(RACK_ROWS);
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
            release = ListingEdition.FORMER,
            jvmFlags = {DowningFlags.LATE, DowningFlags.PATIENT})
    void rows_follow_the_code_through_a_rollout_and_a_rollback(Cluster cluster) {
        cluster.awaitAllUp();
        ClusterNode client = cluster.node("n1");
        fill(client, RACKS);
        awaitRows(cluster, 1, RACKS);

        rollOut(cluster, Release.present());
        awaitRows(cluster, 2, RACKS);

        rollOut(cluster, Release.of(Path.of(ListingEdition.FORMER)));
        awaitRows(cluster, 1, RACKS);
        assertThat(client.<Long>call(node -> node.view(RACK_ROWS)
                        .status()
                        .toCompletableFuture()
                        .join()
                        .failedEntities()))
                .isZero();
    }

    @Test
    @ClusterTest(
            nodes = 1,
            setup = Setup.class,
            release = {ListingEdition.FORMER, FormerMuster.PREVIOUS})
    void rows_follow_the_code_through_an_upgrade_of_muster(Cluster cluster) {
        cluster.awaitAllUp();
        fill(cluster.node("n1"), RACKS);
        awaitRows(cluster, 1, RACKS);

        UpgradeInFlightIT.upgrade(cluster, ClusterNode::stop);

        awaitRows(cluster, 2, RACKS);
        awaitRows(cluster, 1, 0);
    }

    private static void fill(ClusterNode client, int count) {
        client.run(node -> IntStream.range(0, count)
                .mapToObj(number -> node.entity(Listing.Rack.class, "rack " + number)
                        .ask(new Listing.Rack.Fill(), Cluster.PATIENCE))
                .toList()
                .forEach(reply -> reply.toCompletableFuture().join()));
    }

    private static void rollOut(Cluster cluster, Release release) {
        cluster.nodes().forEach(node -> UpgradeInFlightIT.replace(cluster, node, release));
    }

    private static void awaitRows(Cluster cluster, int edition, long expected) {
        cluster.await(
                expected + " rows are of edition " + edition,
                Cluster.PATIENCE,
                () -> expected
                        == cluster.node("n1")
                                .<Long>call(node -> node.view(RACK_ROWS)
                                        .where(Row::edition)
                                        .is(edition)
                                        .count()
                                        .toCompletableFuture()
                                        .join()));
    }
}
