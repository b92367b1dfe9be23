package dev.muster.suites;

import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import java.io.IOException;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Upgrades the previous release of Muster while calls wait for a rate limit. {@link Purchases} has the checks. */
@Tag("slow")
class RateLimitUpgradeIT {
    private static final String PROVIDER = "-D" + ProviderLog.NAME + "=";

    @BeforeAll
    static void prepare() throws IOException, InterruptedException {
        ProviderLog.clear("upgraded");
        ProviderLog.clear("upgraded_killed");
        FormerMuster.unpack(FormerMuster.PREVIOUS);
    }

    @Test
    @ClusterTest(
            nodes = 2,
            setup = Purchase.Setup.class,
            release = FormerMuster.PREVIOUS,
            jvmFlags = {PROVIDER + "upgraded", DowningFlags.LATE, DowningFlags.PATIENT})
    void a_limit_holds_through_a_full_stop(Cluster cluster) {
        requireLimitKept(cluster, "upgraded", ClusterNode::stop);
    }

    @Test
    @ClusterTest(
            nodes = 1,
            setup = Purchase.Setup.class,
            release = FormerMuster.PREVIOUS,
            jvmFlags = PROVIDER + "upgraded_killed")
    void a_limit_holds_through_an_upgrade_after_a_crash(Cluster cluster) {
        requireLimitKept(cluster, "upgraded_killed", ClusterNode::kill);
    }

    private static void requireLimitKept(Cluster cluster, String logName, Consumer<ClusterNode> end) {
        cluster.awaitAllUp();
        Purchases purchases = new Purchases(cluster, logName);
        ClusterNode client = cluster.node("n1");
        purchases.add(client);

        UpgradeInFlightIT.upgrade(cluster, end);

        purchases.awaitAllFinished(client);
        purchases.requireLimitKept(5);
    }
}
