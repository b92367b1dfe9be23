package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.membership.NodeId;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.PlacementKey;
import dev.muster.sharding.Request;
import dev.muster.sharding.ShardView;
import dev.muster.sharding.Wire;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Related entities on real nodes. */
@Tag("real-time")
@Tag("extended")
class PlacementKeyTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(PATIENCE);
    private static final List<String> SITES =
            IntStream.range(0, 60).mapToObj(number -> "site" + number).toList();

    private final List<Node> nodes = new ArrayList<>();

    @TempDir
    private Path data;

    @PlacementKey(group = "site")
    static final class Gateway extends Entity<Gateway> {
        record Ping() implements Request<Gateway, Void> {}

        Gateway() {
            on(Gateway.Ping.class, ping -> done());
        }
    }

    @PlacementKey(group = "site", separator = "/")
    static final class Device extends Entity<Device> {
        record Ping() implements Request<Device, Void> {}

        Device() {
            on(Device.Ping.class, ping -> done());
        }
    }

    @Wire("Device")
    static final class UnkeyedDevice extends Entity<UnkeyedDevice> {
        record Ping() implements Request<UnkeyedDevice, Void> {}

        UnkeyedDevice() {
            on(UnkeyedDevice.Ping.class, ping -> done());
        }
    }

    @PlacementKey(separator = "::")
    static final class Mistyped extends Entity<Mistyped> {}

    @AfterEach
    void stopNodes() {
        for (int index = nodes.size() - 1; index >= 0; index--) {
            nodes.get(index).close();
        }
    }

    @Test
    void devices_stay_beside_their_gateways_when_nodes_join_and_the_oldest_leaves() {
        start(sites(Map.of()));
        awaitTogetherOn(1);

        start(sites(Map.of()));
        start(sites(Map.of()));
        awaitTogetherOn(3);

        nodes.remove(0).close();
        awaitTogetherOn(2);
    }

    @Test
    @Tag("slow")
    void a_move_for_load_takes_the_whole_group_along() {
        Map<String, Object> settings =
                Map.of("muster.load-balancing.interval", "5 s", "muster.load-balancing.min-rate", 50);
        Node first = start(sites(settings));
        start(sites(settings));
        awaitTogetherOn(2);
        await().atMost(PATIENCE)
                .until(() -> NodeAccess.sharding(first).localShards().values().stream()
                        .allMatch(count -> count == 8));
        NodeId overloaded = first.self().node();
        List<String> busy = SITES.stream()
                .filter(site -> ownerOf(Device.class, site).equals(overloaded))
                .toList();

        await().atMost(PATIENCE).pollInterval(Duration.ofMillis(20)).until(() -> {
            busy.forEach(site -> IntStream.range(0, 5)
                    .forEach(number ->
                            first.entity(Device.class, site + "/" + number).await(new Device.Ping())));
            return busy.stream().anyMatch(site -> !ownerOf(Gateway.class, site).equals(overloaded));
        });

        awaitTogetherOn(2);
    }

    @Test
    void a_node_with_another_key_is_refused_even_through_a_seed_that_lacks_the_type() {
        start(cluster().entity(Gateway.class, Gateway::new));
        Node host = start(cluster().entity(Device.class, Device::new, PATIENT));

        for (Node.Builder other : List.of(
                cluster().entity(UnkeyedDevice.class, UnkeyedDevice::new),
                cluster().calls(UnkeyedDevice.class, UnkeyedDevice::new))) {
            assertThatThrownBy(() -> start(other))
                    .isInstanceOf(StartFailure.class)
                    .hasMessageContaining(
                            "places Device by the part of the id before '/', but this node by the whole id");
        }

        host.entity(Device.class, "a/1").await(new Device.Ping());
    }

    @Test
    void a_caller_with_another_key_starts_no_second_instance() {
        start(cluster().entity(Gateway.class, Gateway::new));
        Node caller = start(cluster().calls(UnkeyedDevice.class, UnkeyedDevice::new));
        Node host = start(cluster().entity(Device.class, Device::new, PATIENT));
        host.entity(Device.class, "a/1").await(new Device.Ping());

        assertThatThrownBy(() -> caller.entity(UnkeyedDevice.class, "a/1").await(new UnkeyedDevice.Ping()))
                .isInstanceOf(AskTimeout.class);

        assertThat(host.shards(Device.class).stream()
                        .mapToInt(ShardView::entities)
                        .sum())
                .isOne();
    }

    @Test
    void an_invalid_separator_is_refused() {
        assertThatThrownBy(() -> start(cluster().entity(Mistyped.class, Mistyped::new)))
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("the @PlacementKey of Mistyped has the separator '::'; use one of / : .");
    }

    private Node.Builder cluster() {
        Node.Builder builder = Node.named("sites").data(data).shards(16);
        return nodes.isEmpty()
                ? builder
                : builder.seeds(nodes.get(0).self().node().address());
    }

    private Node.Builder sites(Map<String, Object> settings) {
        return cluster()
                .settings(settings)
                .entity(Gateway.class, Gateway::new, PATIENT)
                .entity(Device.class, Device::new, PATIENT);
    }

    private Node start(Node.Builder builder) {
        Node node = builder.start();
        nodes.add(node);
        return node;
    }

    private void awaitTogetherOn(int nodeCount) {
        await().atMost(PATIENCE).untilAsserted(() -> {
            Node caller = nodes.get(nodes.size() - 1);
            for (int index = 0; index < SITES.size(); index++) {
                caller.entity(Gateway.class, SITES.get(index)).await(new Gateway.Ping());
                caller.entity(Device.class, SITES.get(SITES.size() - 1 - index) + "/7")
                        .await(new Device.Ping());
            }
            List<NodeId> gateways =
                    SITES.stream().map(site -> ownerOf(Gateway.class, site)).toList();
            assertThat(SITES.stream().map(site -> ownerOf(Device.class, site + "/7")))
                    .isEqualTo(gateways);
            assertThat(Set.copyOf(gateways)).hasSize(nodeCount);
        });
    }

    private NodeId ownerOf(Class<?> type, String id) {
        return await().atMost(PATIENCE)
                .pollDelay(Duration.ZERO)
                .ignoreExceptions()
                .until(() -> nodes.get(0).where(type, id).toCompletableFuture().join(), Optional::isPresent)
                .orElseThrow();
    }
}
