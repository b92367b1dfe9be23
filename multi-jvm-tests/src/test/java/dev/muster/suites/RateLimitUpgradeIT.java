package dev.muster.suites;

import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.Release;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Rolls between this build and the previous release of Muster. {@link Purchases} has the checks. */
@Tag("slow")
class RateLimitUpgradeIT {
    private static final String PROVIDER = "-D" + ProviderLog.NAME + "=";

    @BeforeAll
    static void prepare() throws IOException, InterruptedException {
        ProviderLog.clear("upgraded");
        FormerMuster.unpack(FormerMuster.PREVIOUS);
    }

    @Test
    @ClusterTest(
            nodes = 2,
            setup = Purchase.Setup.class,
            release = FormerMuster.PREVIOUS,
            jvmFlags = {PROVIDER + "upgraded", DowningFlags.LATE, DowningFlags.PATIENT})
    void a_limit_holds_through_a_rollback_and_an_upgrade(Cluster cluster) {
        cluster.awaitAllUp();
        Purchases purchases = new Purchases(cluster, "upgraded");
        ClusterNode n1 = cluster.node("n1");
        ClusterNode n2 = cluster.node("n2");

        UpgradeInFlightIT.replace(cluster, n2, Release.present());
        purchases.add(n2);
        purchases.add(n1);
        UpgradeInFlightIT.replace(cluster, n2, Release.of(Path.of(FormerMuster.PREVIOUS)));
        purchases.awaitAllFinished(n1);
        UpgradeInFlightIT.replace(cluster, n2, Release.present());
        purchases.add(n2);
        UpgradeInFlightIT.replace(cluster, n1, Release.present());

        purchases.awaitAllFinished(n1);
        purchases.requireLimitKept(5);
    }
}
