package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Request;
import dev.muster.sharding.ShardView;
import dev.muster.sharding.cluster.placement.ShardId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks on real nodes that the work of a cluster spreads over all of them. */
@Tag("slow")
@Tag("real-time")
class ShardBalancingTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final List<Node> nodes = new ArrayList<>();

    @TempDir
    private Path data;

    static final class Tenant extends Entity<Tenant> {
        record Ping() implements Request<Tenant, Void> {}

        Tenant() {
            on(Ping.class, ping -> done());
        }
    }

    @AfterEach
    void stopNodes() {
        for (int index = nodes.size() - 1; index >= 0; index--) {
            nodes.get(index).close();
        }
    }

    @Test
    void a_hundred_tenants_on_one_node_spread_over_two_new_nodes() {
        List<String> tenants =
                IntStream.range(0, 100).mapToObj(number -> "tenant-" + number).toList();
        startNode(Map.of());
        ping(tenants);

        startNode(Map.of());
        startNode(Map.of());

        await().atMost(PATIENCE).pollInterval(Duration.ofSeconds(1)).untilAsserted(() -> {
            ping(tenants);
            assertThat(nodes).extracting(ShardBalancingTest::entitiesOn).allMatch(count -> count >= 20 && count <= 50);
        });
        assertThat(movesBy("usage")).isPositive();
    }

    @Test
    void a_busy_shard_leaves_an_overloaded_node_and_the_hot_key_stays() {
        Map<String, Object> settings = Map.of(
                "muster.shards", 16, "muster.load-balancing.interval", "5 s", "muster.load-balancing.min-rate", 50);
        startNode(settings);
        startNode(settings);
        Node first = nodes.get(0);
        List<String> tenants =
                IntStream.range(0, 100).mapToObj(number -> "tenant-" + number).toList();
        await().atMost(PATIENCE).until(() -> {
            ping(tenants);
            return nodes.stream()
                    .allMatch(node -> NodeAccess.sharding(node).localShards().get("Tenant") == 8);
        });
        List<String> local =
                tenants.stream().filter(tenant -> isOn(first, tenant)).toList();
        String hot = local.get(0);
        String neighbor = local.stream()
                .filter(tenant -> !ShardId.of(tenant, 16).equals(ShardId.of(hot, 16)))
                .findFirst()
                .orElseThrow();
        List<String> traffic = IntStream.range(0, 300)
                .mapToObj(index -> index % 3 == 0 ? neighbor : hot)
                .toList();

        await().atMost(PATIENCE).pollInterval(Duration.ofMillis(50)).until(() -> {
            ping(traffic);
            return isOn(nodes.get(1), neighbor);
        });

        assertThat(isOn(first, hot)).isTrue();
        assertThat(NodeAccess.sharding(first).hot(Tenant.class).get(0).id()).isEqualTo(hot);
        await().atMost(PATIENCE)
                .until(() -> NodeAccess.sharding(first).localShards().get("Tenant") == 8);
        assertThat(movesBy("load")).isGreaterThanOrEqualTo(2);
    }

    private double movesBy(String cause) {
        return nodes.get(0).metrics().stream()
                .filter(metric -> metric.name().equals("muster_shard_moves_total"))
                .mapToDouble(metric -> metric.values().get(cause))
                .sum();
    }

    private static boolean isOn(Node node, String tenant) {
        return node.shards(Tenant.class).get(ShardId.of(tenant, 16).number()).epoch() > 0;
    }

    private void startNode(Map<String, Object> settings) {
        Node.Builder builder = Node.named("tenants")
                .data(data)
                .settings(settings)
                .entity(Tenant.class, Tenant::new, EntitySettings.defaults().withAskTimeout(PATIENCE));
        if (!nodes.isEmpty()) {
            builder = builder.seeds(nodes.get(0).self().node().address());
        }
        nodes.add(builder.start());
    }

    private void ping(List<String> tenants) {
        tenants.forEach(tenant -> nodes.get(0).entity(Tenant.class, tenant).await(new Tenant.Ping()));
    }

    private static int entitiesOn(Node node) {
        return node.shards(Tenant.class).stream().mapToInt(ShardView::entities).sum();
    }
}
