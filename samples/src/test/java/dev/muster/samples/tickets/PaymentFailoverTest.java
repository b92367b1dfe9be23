package dev.muster.samples.tickets;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.muster.samples.demo.ShopCluster;
import dev.muster.sharding.RequestRejected;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs three shop processes against a payment provider on HTTP, and kills one of them during the provider's outage. */
@Tag("slow")
@Tag("real-time")
class PaymentFailoverTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** Each name is that of an order, its customer and its concert, and selects how the provider treats it. */
    private static final List<String> ORDERS =
            List.of("silent-1", "silent-2", "failing-1", "failing-2", "declined-1", "declined-2");

    @Test
    void each_order_is_paid_once_or_refunded_when_the_provider_fails_and_times_out_during_a_failover(
            @TempDir Path directory) throws Exception {
        try (FaultyProvider provider = new FaultyProvider();
                ShopCluster cluster = new ShopCluster(directory, Shop.class, List.of("-Dprovider=" + provider.url()))) {
            for (int i = 0; i < 3; i++) {
                cluster.addNode();
            }
            for (String order : ORDERS) {
                cluster.post("/customers/" + order + "/deposit?cents=10000");
                cluster.post("/orders/" + order + "?customer=" + order + "&concert=" + order + "&seats=A1");
            }
            ORDERS.forEach(order -> cluster.post("/orders/" + order + "/checkout"));
            await("a second attempt at each transfer")
                    .atMost(TIMEOUT)
                    .until(() -> ORDERS.stream()
                            .allMatch(order -> provider.attemptsOf(order).size() >= 2));

            // The provider has moved this order's money, and its node dies without knowing that.
            long victim = provider.attemptsOf("silent-1").get(1).pid();
            cluster.liveNodes().stream()
                    .filter(node -> node.jvm().process().pid() == victim)
                    .findFirst()
                    .orElseThrow()
                    .jvm()
                    .kill();
            await("an attempt by the next owner")
                    .atMost(TIMEOUT)
                    .until(() -> provider.attemptsOf("silent-1").stream().anyMatch(attempt -> attempt.pid() != victim));
            provider.recover();

            for (String order : ORDERS) {
                boolean isSold = !order.startsWith("declined");
                await(order).atMost(TIMEOUT).untilAsserted(() -> {
                    JsonNode status = cluster.get("/orders/" + order);
                    JsonNode account = cluster.get("/customers/" + order);
                    assertThat(status.path("phase").asText()).isEqualTo(isSold ? "DONE" : "UNDONE");
                    assertThat(status.path("reason").asText()).isEqualTo(isSold ? "" : "the payment was declined");
                    assertThat(account.path("cents").asLong()).isEqualTo(isSold ? 7500 : 10_000);
                    assertThat(account.path("tickets"))
                            .map(JsonNode::asText)
                            .isEqualTo(isSold ? List.of(order + " A1") : List.of());
                });
                assertThat(provider.transfersTo(order)).as(order).isEqualTo(isSold ? List.of(2500L) : List.of());
            }
        }
    }

    /** The shop with a client for the provider that the system property {@code provider} names. */
    public static final class Shop {
        private Shop() {}

        public static void main(String[] arguments) {
            HttpClient http =
                    HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
            PaymentProvider client = (key, concert, cents) -> {
                HttpRequest request = HttpRequest.newBuilder(URI.create(System.getProperty("provider")))
                        .headers("Idempotency-Key", key, "Concert", concert, "Cents", Long.toString(cents))
                        .header("Pid", Long.toString(ProcessHandle.current().pid()))
                        .timeout(Duration.ofSeconds(2))
                        .POST(HttpRequest.BodyPublishers.noBody())
                        .build();
                return http.sendAsync(request, BodyHandlers.discarding())
                        .thenApply(response -> switch (response.statusCode()) {
                            case 204 -> "receipt " + key;
                            case 402 -> throw new RequestRejected("the payment was declined");
                            default ->
                                throw new IllegalStateException("The provider returned " + response.statusCode());
                        });
            };
            TicketShop.serve(TicketShop.nodeBuilderWith(client), arguments);
        }
    }

    private record Attempt(String concert, long cents, long pid) {}

    /**
     * A provider that moves money once for each key. Until it recovers, it carries out the silent orders' transfers
     * without ever responding, and answers all others with status 503.
     */
    private static final class FaultyProvider implements AutoCloseable {
        private final HttpServer server =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        private final List<Attempt> attempts = new CopyOnWriteArrayList<>();
        private final Map<String, Attempt> transfersByKey = new ConcurrentHashMap<>();
        private volatile boolean hasRecovered;

        FaultyProvider() throws IOException {
            server.createContext("/", this::handle);
            server.start();
        }

        String url() {
            return "http://127.0.0.1:" + server.getAddress().getPort() + "/";
        }

        void recover() {
            hasRecovered = true;
        }

        List<Attempt> attemptsOf(String concert) {
            return attempts.stream()
                    .filter(attempt -> attempt.concert().equals(concert))
                    .toList();
        }

        List<Long> transfersTo(String concert) {
            return transfersByKey.values().stream()
                    .filter(transfer -> transfer.concert().equals(concert))
                    .map(Attempt::cents)
                    .toList();
        }

        private void handle(HttpExchange exchange) throws IOException {
            var headers = exchange.getRequestHeaders();
            Attempt attempt = new Attempt(
                    headers.getFirst("Concert"),
                    Long.parseLong(headers.getFirst("Cents")),
                    Long.parseLong(headers.getFirst("Pid")));
            boolean isHealthy = hasRecovered;
            attempts.add(attempt);
            if (!isHealthy && attempt.concert().startsWith("silent")) {
                transfersByKey.putIfAbsent(headers.getFirst("Idempotency-Key"), attempt);
                return;
            }
            int status = !isHealthy ? 503 : attempt.concert().startsWith("declined") ? 402 : 204;
            if (status == 204) {
                transfersByKey.putIfAbsent(headers.getFirst("Idempotency-Key"), attempt);
            }
            try (exchange) {
                exchange.sendResponseHeaders(status, -1);
            }
        }

        @Override
        public void close() {
            server.stop(0);
        }
    }
}
