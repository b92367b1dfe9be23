package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.PlacementKey;
import dev.muster.sharding.Request;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import dev.muster.testkit.Release;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Placement keys in a rolling upgrade of Muster. */
@Tag("slow")
class PlacementKeyUpgradeIT {
    private static final int SHARDS = 16;
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(Duration.ofMinutes(1));
    private static final List<String> SITES =
            IntStream.range(0, 40).mapToObj(number -> "site" + number).toList();

    /** The ids of the sensors that have started in this JVM. */
    private static final Set<String> STARTED_SENSORS = ConcurrentHashMap.newKeySet();

    @PlacementKey(group = "site")
    static final class Gateway extends DurableEntity<Gateway, Integer> {
        record Locate() implements Request<Gateway, Long> {}

        Gateway() {
            super(0);
            on(Gateway.Locate.class, locate -> reply(ProcessHandle.current().pid()));
        }
    }

    @PlacementKey(group = "site")
    static final class Lobby extends Entity<Lobby> {
        record Locate() implements Request<Lobby, Long> {}

        Lobby() {
            on(Lobby.Locate.class, locate -> reply(ProcessHandle.current().pid()));
        }
    }

    @PlacementKey(separator = "/")
    static final class Sensor extends Entity<Sensor> {
        record Read() implements Request<Sensor, Void> {}

        Sensor() {
            on(Read.class, read -> {
                STARTED_SENSORS.add(id());
                return done();
            });
        }
    }

    static final class Group implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.shards(SHARDS).entity(Gateway.class, Gateway::new, PATIENT).entity(Lobby.class, Lobby::new, PATIENT);
        }
    }

    static final class Sensors implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.shards(SHARDS).entity(Sensor.class, Sensor::new, PATIENT);
        }
    }

    @BeforeAll
    static void unpack() throws IOException, InterruptedException {
        FormerMuster.unpack(FormerMuster.PREVIOUS);
    }

    @Test
    @ClusterTest(
            nodes = 2,
            setup = Group.class,
            release = FormerMuster.PREVIOUS,
            jvmFlags = {DowningFlags.LATE, DowningFlags.PATIENT})
    void a_group_is_together_during_and_after_a_rolling_upgrade(Cluster cluster) {
        cluster.awaitAllUp();
        ClusterNode upgraded = cluster.node("n2");
        UpgradeInFlightIT.replace(cluster, upgraded, Release.present());
        awaitGroupsOnTwoNodes(cluster, upgraded);

        UpgradeInFlightIT.replace(cluster, cluster.node("n1"), Release.present());

        awaitGroupsOnTwoNodes(cluster, upgraded);
    }

    private static void awaitGroupsOnTwoNodes(Cluster cluster, ClusterNode caller) {
        cluster.await("each lobby is beside its gateway, on two nodes", Cluster.PATIENCE, () -> {
            List<Long> gateways = locateGateways(caller);
            return Set.copyOf(gateways).size() == 2 && gateways.equals(locateLobbies(caller));
        });
    }

    @Test
    @ClusterTest(
            nodes = 1,
            setup = Sensors.class,
            jvmFlags = {DowningFlags.LATE, DowningFlags.PATIENT})
    void the_previous_release_shares_a_type_with_a_separator_that_stores_nothing(Cluster cluster) {
        ClusterNode previous = cluster.start(Release.of(Path.of(FormerMuster.PREVIOUS)));
        cluster.awaitAllUp();

        cluster.await("both releases run sensors", Cluster.PATIENCE, () -> {
            previous.run(node ->
                    SITES.forEach(site -> node.entity(Sensor.class, site + "/1").await(new Sensor.Read())));
            return cluster.nodes().stream().noneMatch(host -> host.<Boolean>call(node -> STARTED_SENSORS.isEmpty()));
        });
    }

    private static List<Long> locateGateways(ClusterNode caller) {
        return caller.call(node -> SITES.stream()
                .map(site -> node.entity(Gateway.class, site).await(new Gateway.Locate()))
                .toList());
    }

    private static List<Long> locateLobbies(ClusterNode caller) {
        return caller.call(node -> SITES.stream()
                .map(site -> node.entity(Lobby.class, site).await(new Lobby.Locate()))
                .toList());
    }
}
