package dev.muster.benchmarks.load;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.cluster.Cluster;

/** Starts and stops a stock Pekko Cluster node, configured as Pekko's documentation recommends for production. */
public final class StockPekkoNode {
    /** The only settings that differ from Pekko's defaults, apart from addresses, shard count and passivation. */
    private static final String SETTINGS = """
            pekko.actor.provider = cluster
            pekko.actor.allow-java-serialization = off
            pekko.cluster.downing-provider-class = "org.apache.pekko.cluster.sbr.SplitBrainResolverProvider"
            pekko.cluster.sharding.least-shard-allocation-strategy.rebalance-absolute-limit = 20
            pekko.cluster.sharding.least-shard-allocation-strategy.rebalance-relative-limit = 0.2
            pekko.coordinated-shutdown.exit-jvm = off
            pekko.loggers = ["org.apache.pekko.event.slf4j.Slf4jLogger"]
            pekko.logging-filter = "org.apache.pekko.event.slf4j.Slf4jLoggingFilter"
            pekko.stdout-loglevel = OFF
            pekko.actor.serializers.letters = "dev.muster.benchmarks.load.PekkoMessageSerializer"
            pekko.actor.serialization-bindings { "dev.muster.benchmarks.load.PekkoMessage" = letters }
            """;

    private static final long JOIN_TIMEOUT_SECONDS = 60;
    private static final long LEAVE_TIMEOUT_SECONDS = 120;

    private StockPekkoNode() {}

    /** Returns the non-default sharding and downing settings, for the notes of a result table. */
    static String describeSettings() {
        return SETTINGS.lines()
                        .filter(line -> line.contains("sharding") || line.contains("downing"))
                        .map(String::strip)
                        .collect(Collectors.joining(", "))
                + ", otherwise the defaults";
    }

    /** Starts a node and waits until it is Up. */
    static ActorSystem start(BenchNodeConfig nodeConfig) {
        return start(nodeConfig, ConfigFactory.empty());
    }

    /** Starts a node with additional settings and waits until it is Up. */
    public static ActorSystem start(BenchNodeConfig nodeConfig, Config additional) {
        ActorSystem system = ActorSystem.create("bench", additional.withFallback(config(nodeConfig)));
        CountDownLatch up = new CountDownLatch(1);
        Cluster.get(system).registerOnMemberUp(up::countDown);
        await(up, JOIN_TIMEOUT_SECONDS, "did not reach Up");
        return system;
    }

    /** Leaves the cluster through coordinated shutdown, as in a rolling restart. */
    public static void leave(ActorSystem system) {
        CountDownLatch terminated = new CountDownLatch(1);
        CoordinatedShutdown.get(system)
                .runAll(CoordinatedShutdown.clusterLeavingReason())
                .whenComplete((done, failure) -> terminated.countDown());
        await(terminated, LEAVE_TIMEOUT_SECONDS, "did not leave");
    }

    private static Config config(BenchNodeConfig nodeConfig) {
        return ConfigFactory.parseString(SETTINGS
                        + passivationSetting(nodeConfig)
                        + """
                pekko.remote.artery.canonical.hostname = %s
                pekko.remote.artery.canonical.port = %d
                pekko.cluster.seed-nodes = ["pekko://bench@%s"]
                pekko.cluster.sharding.number-of-shards = %d
                """.formatted(
                                        nodeConfig.endpoint().host(),
                                        nodeConfig.endpoint().port(),
                                        nodeConfig.seed().address(),
                                        nodeConfig.shards()))
                .withFallback(ConfigFactory.load());
    }

    private static String passivationSetting(BenchNodeConfig nodeConfig) {
        return nodeConfig.passivateAfter().equals(BenchNodeConfig.NO_PASSIVATION)
                ? "pekko.cluster.sharding.passivation.strategy = none\n"
                : "pekko.cluster.sharding.passivation.default-idle-strategy.idle-entity.timeout = "
                        + nodeConfig.passivateAfter().toMillis() + "ms\n";
    }

    private static void await(CountDownLatch latch, long timeoutSeconds, String failureText) {
        try {
            if (!latch.await(timeoutSeconds, TimeUnit.SECONDS)) {
                throw new IllegalStateException("The Pekko node " + failureText + " within " + timeoutSeconds + " s");
            }
        } catch (InterruptedException stop) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", stop);
        }
    }
}
