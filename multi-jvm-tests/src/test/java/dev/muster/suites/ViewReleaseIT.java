package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.runtime.ViewUnavailable;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.Release;
import dev.muster.workflows.limit.RateLimiter;
import java.io.IOException;
import java.nio.file.Files;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Three nodes on PostgreSQL are killed and rolled to a release with other views and a lower rate limit, while
 * {@link ListingClients} write, erase and list entities and workflows.
 */
@Tag("slow")
class ViewReleaseIT extends PostgresqlFixture {
    private static final String PROVIDER = "listed";

    @BeforeAll
    void clearProvider() throws IOException {
        ProviderLog.clear(PROVIDER);
    }

    @AfterEach
    void releaseBuilds() throws IOException {
        Files.deleteIfExists(Listing.BUILD_HOLD);
    }

    @Test
    @ClusterTest(
            nodes = 3,
            setup = Listing.Setup.class,
            release = {ListingEdition.FORMER, ProviderQuota.FORMER},
            jvmFlags = {
                "-D" + ProviderLog.NAME + "=" + PROVIDER,
                "-Dmuster.downing.lan.lease=10s",
                "-Dmuster.downing.lan.stable-after=120s",
                "-Dmuster.downing.lan.give-up-after=120s"
            })
    void rows_follow_their_entities_and_limits_hold_through_kills_and_a_rolling_release(Cluster cluster)
            throws IOException {
        cluster.awaitAllUp();
        ClusterNode n1 = cluster.node("n1");
        ClusterNode n2 = cluster.node("n2");
        ClusterNode n3 = cluster.node("n3");
        ListingClients clients = new ListingClients(cluster);

        try (clients) {
            clients.awaitProgress(1);
            killAndRestart(cluster, cluster.ownerOf(RateLimiter.class, "provider"));
            clients.awaitProgress(1);

            Files.writeString(Listing.BUILD_HOLD, "");
            UpgradeInFlightIT.replace(cluster, n1, Release.present());
            requireUnreadyWhileBuilding(n1);
            clients.requireRowsFollow(n1, n2, 1);
            n1.kill(); // It has the only workers of the new views, whose builds are unfinished.
            cluster.awaitAllUp();
            n1.restart();
            requireUnreadyWhileBuilding(n1);
            releaseBuilds();
            awaitReady(cluster, n1);
            clients.requireRowsFollow(n2, n1, 2);
            clients.awaitProgress(1, 2);

            UpgradeInFlightIT.replace(cluster, n2, Release.present());
            awaitReady(cluster, n2);
            clients.requireRowsFollow(n2, n3, 1);
            clients.awaitProgress(1, 2);

            UpgradeInFlightIT.replace(cluster, n3, Release.present());
            awaitReady(cluster, n3);
            killAndRestart(cluster, cluster.ownerOf(RateLimiter.class, "provider"));
            clients.awaitProgress(2);
        }

        clients.requireRowsMatchStates(2);
        new Purchases(cluster, PROVIDER).requireLimitKept(8, 5);
    }

    private static void killAndRestart(Cluster cluster, ClusterNode node) {
        node.kill();
        cluster.awaitAllUp();
        node.restart();
        cluster.awaitAllUp();
    }

    /** The query waits for the build in vain, so the node has had time to become ready by mistake. */
    private static void requireUnreadyWhileBuilding(ClusterNode upgraded) {
        assertThat(upgraded.<Boolean>call(node -> Listing.EVENTS
                        .query(node)
                        .page(1)
                        .handle((page, failure) -> failure instanceof ViewUnavailable
                                || (failure != null && failure.getCause() instanceof ViewUnavailable))
                        .toCompletableFuture()
                        .join()))
                .as("the view is unavailable")
                .isTrue();
        assertThat(upgraded.<String>call(node -> node.readiness().faults().toString()))
                .contains("is being built");
    }

    /** Checks the views at the first moment at which the node is seen to be ready. */
    private static void awaitReady(Cluster cluster, ClusterNode upgraded) {
        cluster.await(
                upgraded.name() + " is ready",
                Cluster.PATIENCE,
                () -> upgraded.<Boolean>call(node -> node.readiness().faults().isEmpty()));
        assertThat(upgraded.<Boolean>call(ViewReleaseIT::areViewsBuilt)).isTrue();
    }

    private static boolean areViewsBuilt(Node node) {
        return Stream.of(Listing.values())
                .allMatch(listing -> listing.query(node)
                        .status()
                        .toCompletableFuture()
                        .join()
                        .isReady());
    }
}
