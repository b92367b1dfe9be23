package dev.muster.samples.tickets;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.sharding.WorkflowStatus;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the whole shop on one node. */
@Tag("real-time")
@Tag("extended")
class TicketShopTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final HttpClient HTTP = HttpClient.newHttpClient();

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
            assertRefused(
                    get(node, "/orders?stage=sold"),
                    400,
                    "the stage must be one of [HELD, WAITING, WORKING, SOLD, CANCELED]");
            assertThat(get(node, "/orders?after=nonsense").statusCode()).isEqualTo(400);
            assertThat(get(node, "/live/orders?after=nonsense").statusCode()).isEqualTo(400);
        }
    }

    @Test
    void a_cancellation_during_the_last_step_is_refused_if_the_order_is_sold(@TempDir Path data) throws Exception {
        BlockingQueue<CompletableFuture<String>> transfers = new LinkedBlockingQueue<>();
        PaymentProvider provider = (key, concert, cents) -> {
            CompletableFuture<String> receipt = new CompletableFuture<>();
            return cents > 0 && transfers.add(receipt) ? receipt : CompletableFuture.completedFuture("refund");
        };
        try (Node node = TicketShop.nodeBuilderWith(provider)
                .data(data)
                .web(0, TicketShop::registerRoutes)
                .start()) {
            node.entity(Customer.class, "ann").await(new Customer.Deposit(100_000));
            for (String seat : Concert.SEATS.subList(0, 8)) {
                post(node, "/orders/" + seat + "?customer=ann&concert=jazz&seats=" + seat);
                post(node, "/orders/" + seat + "/checkout");

                transfers.poll(LONG.toSeconds(), TimeUnit.SECONDS).complete("receipt");
                int status = post(node, "/orders/" + seat + "/cancel").statusCode();

                WorkflowStatus end = node.entity(Order.class, seat)
                        .ask(Order.end(), LONG)
                        .toCompletableFuture()
                        .join();
                assertThat(status).isEqualTo(end.phase() == WorkflowStatus.Phase.DONE ? 409 : 202);
            }
        }
    }

    private static HttpResponse<String> get(Node node, String path) throws Exception {
        HttpRequest request =
                HttpRequest.newBuilder(node.webAddress().resolve(path)).build();
        return HTTP.send(request, BodyHandlers.ofString());
    }

    private static HttpResponse<String> post(Node node, String path) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(node.webAddress().resolve(path))
                .header("Idempotency-Key", UUID.randomUUID().toString())
                .POST(BodyPublishers.noBody())
                .build();
        return HTTP.send(request, BodyHandlers.ofString());
    }

    private static void assertRefused(HttpResponse<String> response, int status, String detail) {
        assertThat(response.statusCode()).as(response.uri().toString()).isEqualTo(status);
        assertThat(response.body()).contains("\"detail\":\"" + detail + "\"");
    }

    @Test
    void the_response_explains_why_a_request_is_refused(@TempDir Path data) throws Exception {
        String names = "the customer and the concert need names of 1 to 100 characters";
        try (Node node = TicketShop.nodeBuilder()
                .data(data)
                .web(0, TicketShop::registerRoutes)
                .start()) {
            assertRefused(post(node, "/orders/1?customer=ann&concert=jazz&seats=A1,A7"), 400, "there is no seat A7");
            assertRefused(
                    post(node, "/orders/1?customer=ann&concert=jazz&seats="), 400, "an order needs at least one seat");
            assertRefused(post(node, "/orders/1?customer=&concert=jazz&seats=A1"), 400, names);
            assertRefused(post(node, "/orders/1?customer=%20&concert=jazz&seats=A1"), 400, names);
            assertRefused(post(node, "/orders/1?customer=ann&seats=A1&concert=" + "x".repeat(101)), 400, names);
            assertRefused(post(node, "/orders/1/checkout"), 409, "this order has no seats on hold");
            assertRefused(post(node, "/orders/1/cancel"), 409, "this order is not open");
            assertRefused(
                    post(node, "/customers/ann/deposit?cents=ten"),
                    400,
                    "a deposit needs a number of cents with 1 to 9 digits");
            assertThat(get(node, "/orders/1").body()).contains("\"phase\":\"NEW\"");
        }
    }
}
