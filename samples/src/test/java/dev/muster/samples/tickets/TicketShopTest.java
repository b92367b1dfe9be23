package dev.muster.samples.tickets;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the whole shop on one node. */
@Tag("real-time")
@Tag("extended")
class TicketShopTest {
    private static final Duration LONG = Duration.ofMinutes(1);

    @Test
    void an_order_charges_the_customer_and_delivers_the_tickets(@TempDir Path data) {
        try (Node node = TicketShop.nodeBuilder().data(data).start()) {
            var ann = node.entity(Customer.class, "ann");
            ann.await(new Customer.Deposit(10_000));
            var order = node.entity(Order.class, "1");
            order.await(Order.start(new Order.Plan("ann", "jazz", new TreeSet<>(List.of("A1", "A2")), 5000)));
            order.await(new Order.CheckOut());
            order.ask(Order.end(), LONG).toCompletableFuture().join();

            Awaitility.await("both tickets")
                    .atMost(LONG)
                    .untilAsserted(() -> assertThat(ann.await(new Customer.Show()))
                            .isEqualTo(new Customer.Account(5000, List.of("jazz A1", "jazz A2"))));
        }
    }

    @Test
    @Tag("slow")
    void a_route_returns_a_page_of_orders_as_json_and_refuses_a_bad_token(@TempDir Path data) throws Exception {
        try (Node node = TicketShop.nodeBuilder()
                .data(data)
                .web(0, TicketShop::registerRoutes)
                .start()) {
            node.entity(Order.class, "1")
                    .await(Order.start(new Order.Plan("ann", "jazz", new TreeSet<>(List.of("A1")), 2500)));

            Awaitility.await("the held order")
                    .atMost(LONG)
                    .untilAsserted(
                            () -> assertThat(get(node, "/orders?stage=HELD").body())
                                    .startsWith("{\"rows\":[{\"id\":\"1\",\"value\":{\"customer\":\"ann\",")
                                    .endsWith("Z\"}}],\"next\":null,\"failedEntities\":0}"));
            assertThat(get(node, "/orders?after=nonsense").statusCode()).isEqualTo(400);
            assertThat(get(node, "/live/orders?after=nonsense").statusCode()).isEqualTo(400);
        }
    }

    private static HttpResponse<String> get(Node node, String path) throws Exception {
        HttpRequest request =
                HttpRequest.newBuilder(node.webAddress().resolve(path)).build();
        return HttpClient.newHttpClient().send(request, BodyHandlers.ofString());
    }

    @Test
    void the_response_explains_why_an_order_is_rejected(@TempDir Path data) throws Exception {
        try (Node node = TicketShop.nodeBuilder()
                .data(data)
                .web(0, TicketShop::registerRoutes)
                .start()) {
            URI checkout = node.webAddress().resolve("/orders/1/checkout");
            HttpRequest request = HttpRequest.newBuilder(checkout)
                    .POST(BodyPublishers.noBody())
                    .build();

            HttpResponse<String> response = HttpClient.newHttpClient().send(request, BodyHandlers.ofString());

            assertThat(response.statusCode()).isEqualTo(409);
            assertThat(response.body())
                    .contains("Order [1] is not waiting for a signal at the step [check out]: it has not been started");
        }
    }
}
