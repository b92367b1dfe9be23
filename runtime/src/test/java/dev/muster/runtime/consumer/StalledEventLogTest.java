package dev.muster.runtime.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@Tag("real-time")
class StalledEventLogTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final String NO_LAG = "(?m)^muster_consumer_lag_seconds\\{consumer=\"orders\"} 0(\\.0)?$";

    @Test
    void a_stalled_log_shows_in_readiness_and_lag_until_its_lock_is_released() throws Exception {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        String url = PostgresqlServer.shared().createDatabase();
        Set<Long> seen = ConcurrentHashMap.newKeySet();
        try (Node node = Node.named("demo")
                .postgresql(url)
                .settings(Map.of("muster.persistence.postgresql.timeout", "4s"))
                .web(0)
                .entity(Order.class, Order::new)
                .consumer(
                        "orders",
                        Order.class,
                        event -> CompletableFuture.completedFuture(
                                seen.add(event.event().cents())))
                .start()) {
            try (Connection holder = DriverManager.getConnection(url);
                    Statement statement = holder.createStatement()) {
                statement.execute("BEGIN; LOCK muster.log IN SHARE MODE");
                node.entity(Order.class, "1").await(new Order.Add(7));

                await().atMost(PATIENCE).until(() -> get(node, "/ready").contains("is stalled"));
                assertThat(lagOf(node)).isGreaterThan(Duration.ofSeconds(4));
                assertThat(get(node, "/metrics"))
                        .contains("muster_store_fault{kind=\"locked\"} 1")
                        .doesNotContainPattern(NO_LAG);
            }

            await().atMost(PATIENCE).untilAsserted(() -> {
                assertThat(seen).containsExactly(7L);
                assertThat(node.readiness().faults()).isEmpty();
                assertThat(lagOf(node)).isZero();
                assertThat(get(node, "/metrics")).containsPattern(NO_LAG);
            });
        }
    }

    private static Duration lagOf(Node node) {
        return node.consumer("orders").status().toCompletableFuture().join().lag();
    }

    private static String get(Node node, String path) throws IOException, InterruptedException {
        return HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(node.webAddress().resolve(path)).build(),
                        HttpResponse.BodyHandlers.ofString())
                .body();
    }
}
