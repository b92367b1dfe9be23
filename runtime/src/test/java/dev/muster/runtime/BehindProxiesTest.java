package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.ConfigFactory;
import dev.muster.membership.Member;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A proxy before each node fails for reasons of its own. That is silence, for which these nodes have much patience, and never proof of an end. */
class BehindProxiesTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final List<String> PATIENCE =
            List.of("muster.downing.local.stable-after", "muster.downing.local.give-up-after");

    private final Closing closing = new Closing();
    private final List<Node> nodes = new ArrayList<>();
    private final List<Relay> proxies = new ArrayList<>();

    @BeforeEach
    void start(@TempDir Path data) throws IOException {
        PATIENCE.forEach(setting -> System.setProperty(setting, "300s"));
        ConfigFactory.invalidateCaches();
        for (int count = 0; count < 3; count++) {
            int bound = NodeStartTest.freePort();
            Relay proxy = closing.add(Relay.between(0, bound));
            proxies.add(proxy);
            nodes.add(closing.add(Node.named("proxies")
                    .data(data)
                    .host("127.0.0.1")
                    .port(proxy.port())
                    .bind("127.0.0.1", bound)
                    .seeds("127.0.0.1:" + proxies.get(0).port())
                    .start()));
        }
        await().atMost(LONG).until(this::areAllWell);
    }

    @AfterEach
    void stop() {
        PATIENCE.forEach(System::clearProperty);
        ConfigFactory.invalidateCaches();
        closing.close();
    }

    @Test
    void a_proxy_that_hangs_or_refuses_and_restarts_removes_nobody() throws IOException {
        Relay proxy = proxies.get(2);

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
