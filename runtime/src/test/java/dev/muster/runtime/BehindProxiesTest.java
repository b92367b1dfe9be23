package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.ConfigFactory;
import dev.muster.membership.Member;
import dev.muster.runtime.shutdown.ResourceStack;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A proxy in front of a node can fail while the node is healthy. Such a failure must count as unreachability, which
 * these nodes tolerate for a long time, and never as proof that the node's process has exited.
 */
@Tag("slow")
@Tag("real-time")
class BehindProxiesTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final List<String> PATIENCE =
            List.of("muster.downing.local.stable-after", "muster.downing.local.give-up-after");
    private static final String DIRECT = "muster.downing.direct-connections";

    private final ResourceStack resources = new ResourceStack();
    private final List<Node> nodes = new ArrayList<>();
    private final List<Relay> proxies = new ArrayList<>();

    /**
     * Starts three nodes, of which the last {@code withProxy} are each behind a proxy. The two string arguments are the
     * {@code direct-connections} setting of the nodes with and without a proxy.
     */
    private void start(Path data, int withProxy, String directWith, String directWithout) throws IOException {
        PATIENCE.forEach(setting -> System.setProperty(setting, "300s"));
        for (int left = 3; left > 0; left--) {
            System.setProperty(DIRECT, left <= withProxy ? directWith : directWithout);
            ConfigFactory.invalidateCaches();
            Node.Builder builder = Node.named("proxies").data(data);
            if (left <= withProxy) {
                int bound = NodeStartTest.freePort();
                Relay proxy = resources.add(Relay.between(0, bound));
                proxies.add(proxy);
                builder.host("127.0.0.1").port(proxy.port()).bind("127.0.0.1", bound);
            }
            if (!nodes.isEmpty()) {
                builder.seeds(nodes.get(0).self().node().address());
            }
            nodes.add(resources.add(builder.start()));
        }
        await().atMost(LONG).until(this::areAllWell);
    }

    @AfterEach
    void stop() {
        PATIENCE.forEach(System::clearProperty);
        System.clearProperty(DIRECT);
        ConfigFactory.invalidateCaches();
        resources.close();
    }

    /**
     * In the last row the node is configured as if it had no proxy, as in a service mesh, so only the setting of the
     * other nodes protects it.
     */
    @ParameterizedTest(name = "{0} of three behind a proxy with direct-connections = {1}, the others with {2}")
    @CsvSource({"3, auto, auto", "1, auto, auto", "1, on, off"})
    void no_member_is_removed_when_a_proxy_hangs_or_refuses_connections_and_restarts(
            int withProxy, String directWith, String directWithout, @TempDir Path data) throws IOException {
        start(data, withProxy, directWith, directWithout);
        Relay proxy = proxies.get(withProxy - 1);

        proxy.hang();
        await().atMost(LONG).until(() -> !areAllWell());
        proxy.resume();
        await().atMost(LONG).until(this::areAllWell);
        proxy.close();
        await().atMost(LONG).until(() -> !areAllWell());
        proxy.listen(proxy.port());
        await().atMost(LONG).until(this::areAllWell);

        assertThat(nodes).flatMap(node -> node.membership().decisions()).isEmpty();
    }

    private boolean areAllWell() {
        return nodes.stream().allMatch(node -> well(node) == nodes.size());
    }

    private static long well(Node node) {
        return node.membership().members().stream()
                .filter(member -> member.status() == Member.Status.UP && member.isReachable())
                .count();
    }
}
