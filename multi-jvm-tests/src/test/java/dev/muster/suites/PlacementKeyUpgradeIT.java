package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.persistence.ctl.ReshardCommand;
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
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Placement keys in a rolling upgrade of Muster, and after going back to a release that ignores the annotation. */
@Tag("slow")
class PlacementKeyUpgradeIT {
    private static final int SHARDS = 16;
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(Duration.ofMinutes(1));
    private static final List<String> SITES =
            IntStream.range(0, 40).mapToObj(number -> "site" + number).toList();

    /** The ids of the sensors that have started in this JVM. */
    private static final Set<String> STARTED_SENSORS = ConcurrentHashMap.newKeySet();

    /** The ids of the alarms that have rung in this JVM. */
    private static final Set<String> RUNG_ALARMS = ConcurrentHashMap.newKeySet();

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

    /** Its reminder fails until the {@link Gate} is open, so that it stays in the store. */
    @PlacementKey(separator = "/")
    static final class Alarm extends DurableEntity<Alarm, Integer> {
        record Arm() implements Request<Alarm, Void> {}

        record Ring() implements Request<Alarm, Void> {}

        Alarm() {
            super(0);
            on(
                    Arm.class,
                    arm -> save(0).remind("ring", Duration.ofSeconds(1), new Ring())
                            .thenDone());
            on(Ring.class, ring -> {
                if (!Gate.isOpen()) {
                    throw new IllegalStateException("the gate is closed");
                }
                RUNG_ALARMS.add(id());
                return save(1).thenDone();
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

    static final class AlarmsAfterFirstNode implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            node.shards(SHARDS).entity(Gateway.class, Gateway::new, PATIENT);
            if (!name.equals("n1")) {
                node.entity(Alarm.class, Alarm::new, PATIENT);
            }
        }
    }

    @BeforeAll
    static void unpack() throws IOException, InterruptedException {
        FormerMuster.unpack(FormerMuster.WITH_SCHEDULES);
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

    @Test
    @ClusterTest(
            nodes = 1,
            setup = AlarmsAfterFirstNode.class,
            release = FormerMuster.PREVIOUS,
            jvmFlags = {DowningFlags.LATE, DowningFlags.PATIENT})
    void an_old_node_hosts_a_stored_type_only_after_its_separator_is_removed(Cluster cluster) {
        ClusterNode lacksAlarms = cluster.node("n1");
        ClusterNode host = cluster.start(Release.present());
        cluster.awaitAllUp();
        host.run(node ->
                SITES.forEach(site -> node.entity(Alarm.class, site + "/1").await(new Alarm.Arm())));
        lacksAlarms.stop();
        host.stop();

        Release old = Release.of(Path.of(FormerMuster.WITH_SCHEDULES));
        assertThatThrownBy(() -> host.restart(old)).hasStackTraceContaining("muster.shards = +" + SHARDS);

        String data = cluster.folder().resolve("data").toString();
        ReshardCommand.run(List.of("test", "" + SHARDS, "--separator", "Alarm=", "--apply", "--data", data), Map.of());
        host.restart();
        host.run(node -> Gate.open());
        cluster.await(
                "all reminders have run",
                Cluster.PATIENCE,
                () -> host.<Integer>call(node -> RUNG_ALARMS.size()) == SITES.size());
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
