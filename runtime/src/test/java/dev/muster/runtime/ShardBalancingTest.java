package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Request;
import dev.muster.sharding.ShardView;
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
