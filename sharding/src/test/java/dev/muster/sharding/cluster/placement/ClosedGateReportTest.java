package dev.muster.sharding.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.sharding.ClusterSharding;
import org.apache.pekko.cluster.sharding.ClusterShardingSettings;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Joins a cluster with a scheduler whose timers never fire. */
@Tag("real-time")
@Tag("extended")
class ClosedGateReportTest {
    private final ActorSystem system = ActorSystem.create("gate", ConfigFactory.parseString("""
            pekko.actor.provider = cluster
            pekko.remote.artery.canonical { hostname = "127.0.0.1", port = 0 }
            pekko.scheduler.implementation = org.apache.pekko.testkit.ExplicitlyTriggeredScheduler
            pekko.cluster.jmx.enabled = off
            pekko.coordinated-shutdown.run-by-actor-system-terminate = off
            pekko.coordinated-shutdown.run-by-jvm-shutdown-hook = off
            """));

    @AfterEach
    void stop() {
        system.terminate();
        assertThat(system.getWhenTerminated()).succeedsWithin(Duration.ofSeconds(20));
    }

    @Test
    void a_member_learns_of_a_closed_gate_without_waiting_for_a_timer() {
        HostingGate.of(system).closeUntil(new CompletableFuture<>());
        ClusterSharding.get(system)
                .start(
                        "Seat",
                        Props.empty(),
                        ClusterShardingSettings.create(system),
                        new ShardRegion.HashCodeMessageExtractor(1) {
                            @Override
                            public String entityId(Object message) {
                                return "seat";
                            }
                        });
        StoreAccess access = StoreAccess.of(system);
        access.start(List.of(), () -> false, () -> CompletableFuture.completedFuture(true));
        Cluster cluster = Cluster.get(system);

        cluster.join(cluster.selfAddress());

        await().atMost(Duration.ofSeconds(20))
                .untilAsserted(() -> assertThat(access.table().blockedHosts("Seat", System.nanoTime()))
                        .containsExactly(ConsistentHashAllocation.hostAndPort(cluster.selfAddress())));
    }
}
