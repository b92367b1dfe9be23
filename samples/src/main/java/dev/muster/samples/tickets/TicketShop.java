package dev.muster.samples.tickets;

import dev.muster.runtime.Node;
import dev.muster.runtime.ViewPage;
import dev.muster.runtime.ViewQuery;
import dev.muster.runtime.api.Api;
import dev.muster.runtime.web.Json;
import dev.muster.runtime.web.Routes;
import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.runtime.web.WebRequest;
import dev.muster.runtime.web.WebResponse;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestRejected;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Runs the ticket shop on one node with a seat map and a small HTTP API. Start it with {@code ./muster tickets}. */
public final class TicketShop {
    private static final long PRICE_CENTS = 2500;
    private static final int ORDERS_PER_PAGE = 10;
    private static final int ORDERS_PER_RUSH = 50;

    private TicketShop() {}

    /**
     * Returns a node builder with the shop's entities, its view of orders, and the consumer that adds each sold seat to
     * the customer's tickets.
     */
    public static Node.Builder nodeBuilder() {
        return nodeBuilderWith(PaymentProvider.STAND_IN);
    }

    static Node.Builder nodeBuilderWith(PaymentProvider provider) {
        return Node.named("tickets")
                .entity(Concert.class, Concert::new)
                .entity(Customer.class, Customer::new)
                .entity(Listing.class, Listing::new)
                .entity(Order.class, () -> new Order(provider))
                .view(OrderRow.VIEW)
                .consumer("tickets", Concert.class, (event, sender) -> {
                    if (!event.isGap() && event.event() instanceof Concert.Sold sold) {
                        sold.seats()
                                .forEach(seat -> sender.send(
                                        Customer.class,
                                        sold.customer(),
                                        new Customer.AddTicket(event.entityId() + " " + seat)));
                    }
                });
    }

    /**
     * Serves the shop until the process exits. The optional arguments are the port of the seat map, 8090 by default,
     * and the port of the JSON API, a free one by default.
     */
    public static void main(String[] arguments) {
        int port = arguments.length == 0 ? 8090 : Integer.parseInt(arguments[0]);
        int apiPort = arguments.length < 2 ? 0 : Integer.parseInt(arguments[1]);
        Path data = Path.of(System.getProperty("muster.demo.folder", "data")).resolve("tickets");
        Node node = nodeBuilder()
                .data(data)
                .web(port, TicketShop::registerRoutes)
                .api(apiPort, TicketShop::exposeRequests)
                .startOrExit();
        Runtime.getRuntime().addShutdownHook(new Thread(node::close));
        String baseUrl = node.webAddress().toString();
        System.out.println("The shop is open at " + baseUrl);
        System.out.println("Its orders are listed at " + baseUrl + "/orders.html");
        System.out.println("It also has an HTTP API. For example:");
        List.of(
                        "customers/ann/deposit?cents=10000",
                        "orders/1?customer=ann&concert=jazz&seats=A1,A2",
                        "orders/1/checkout")
                .forEach(path -> System.out.println("  curl -X POST '" + baseUrl + "/" + path + "'"));
        System.out.println("  curl " + baseUrl + "/orders/1");
        System.out.println("  curl '" + baseUrl + "/orders?stage=SOLD'");
        System.out.println("  curl " + baseUrl + "/customers/ann");
        System.out.println("  curl -N " + baseUrl + "/concerts/jazz/seats");
        System.out.println("The JSON API for other programs is described at " + node.apiAddress() + "/openapi.json");
    }

    /**
     * Lists what programs on this machine may send; holding and selling seats stays internal. A real shop would also
     * authenticate its callers, and check the customer and the price of a plan in {@link Api#authorize}.
     */
    static void exposeRequests(Api api) {
        api.describedAs("Ticket shop", "1")
                .exposeQueries(Concert.class, Concert.Taken.class)
                .expose(Customer.class, Customer.Deposit.class, Customer.Show.class)
                .expose(Listing.class, Listing.Announce.class, Listing.Show.class)
                .exposeWorkflow(Order.class, Order.CheckOut.class);
    }

    static void registerRoutes(Node node, Routes routes) {
        routes.resource("/", "tickets/index.html");
        routes.resource("/style.css", "style.css");
        routes.resource("/favicon.svg", "demo/favicon.svg");
        routes.resource("/muster-events.js", "META-INF/resources/muster-events.js");
        List.of("shop.css", "page.js", "shop.js", "orders.html", "orders.js")
                .forEach(file -> routes.resource("/" + file, "tickets/" + file));
        // A real shop would show these to its staff only.
        routes.get("/orders", request -> {
            CompletionStage<ViewPage<OrderRow>> page = orders(node, request).page(ORDERS_PER_PAGE);
            return WebResponse.json(Json.of(page.toCompletableFuture().join()));
        });
        routes.withPublicAccess()
                .events(
                        "/live/orders",
                        request -> ServerSentEvents.of(orders(node, request).watch(ORDERS_PER_PAGE)));
        routes.post("/rush", request -> startRush(node, request));
        routes.withPublicAccess()
                .events(
                        "/concerts/{id}/seats",
                        request -> ServerSentEvents.of(concert(node, request).watch(new Concert.Taken())));
        routes.withPublicAccess()
                .events(
                        "/orders/{id}/status",
                        request -> ServerSentEvents.of(order(node, request).watch(Order.status())));
        routes.post(
                "/customers/{id}/deposit",
                request -> askOnce(
                        customer(node, request),
                        new Customer.Deposit(Long.parseLong(requiredQueryParameter(request, "cents"))),
                        request));
        routes.get("/customers/{id}", request -> askAndRespond(customer(node, request), new Customer.Show()));
        routes.get(
                "/customers/{id}/account",
                request -> WebResponse.json(Json.of(customer(node, request).await(new Customer.Show()))));
        routes.post(
                "/orders/{id}/cancel",
                request -> askOnce(order(node, request), Order.undo("you released the seats"), request));
        routes.post("/orders/{id}", request -> {
            TreeSet<String> seats = new TreeSet<>(
                    List.of(requiredQueryParameter(request, "seats").split(",")));
            return askAndRespond(
                    order(node, request),
                    Order.start(new Order.Plan(
                            requiredQueryParameter(request, "customer"),
                            requiredQueryParameter(request, "concert"),
                            seats,
                            seats.size() * PRICE_CENTS)));
        });
        routes.get("/orders/{id}", request -> askAndRespond(order(node, request), Order.status()));
        routes.post("/orders/{id}/checkout", request -> {
            WebResponse checkOutResponse = askOnce(order(node, request), new Order.CheckOut(), request);
            return checkOutResponse.status() == 200 ? awaitEnd(order(node, request)) : checkOutResponse;
        });
    }

    /** A browser may repeat a request when a connection breaks. The page sends a key, so that the copy does nothing. */
    private static <E extends Entity<E>> WebResponse askOnce(
            EntityRef<E> entity, Request<E, ?> request, WebRequest http) {
        return http.header("Idempotency-Key").isPresent()
                ? respond(() -> http.once(entity).await(request))
                : askAndRespond(entity, request);
    }

    /** In a rush, an order can wait for the payment provider for longer than a request should. */
    private static WebResponse awaitEnd(EntityRef<Order> order) {
        try {
            return askAndRespond(order, Order.end());
        } catch (AskTimeout stillRunning) {
            return WebResponse.of(202, "text/plain; charset=utf-8", "The order is being processed.\n");
        }
    }

    /** Returns the orders that a request selects, with the latest change first. */
    private static ViewQuery<OrderRow> orders(Node node, WebRequest request) {
        ViewQuery<OrderRow> all = node.view(OrderRow.VIEW)
                .descending(OrderRow::since)
                .after(request.query("after").orElse(null));
        return request.query("stage")
                .map(stage -> all.where(OrderRow::stage).is(OrderRow.Stage.valueOf(stage)))
                .orElse(all);
    }

    /** Places and checks out more orders than the payment provider accepts at once, for a concert of their own. */
    private static WebResponse startRush(Node node, WebRequest http) {
        String key =
                http.header("Idempotency-Key").orElseGet(() -> UUID.randomUUID().toString());
        String name = "rush-" + Integer.toHexString(key.hashCode());
        WebResponse deposit =
                askOnce(node.entity(Customer.class, name), new Customer.Deposit(ORDERS_PER_RUSH * PRICE_CENTS), http);
        if (deposit.status() != 200) {
            return deposit;
        }
        for (int seat = 1; seat <= ORDERS_PER_RUSH; seat++) {
            EntityRef<Order> order = node.entity(Order.class, name + "-" + seat);
            order.tell(Order.start(new Order.Plan(name, name, new TreeSet<>(List.of("R" + seat)), PRICE_CENTS)));
            order.tell(new Order.CheckOut());
        }
        return WebResponse.noContent();
    }

    private static <E extends Entity<E>> WebResponse askAndRespond(EntityRef<E> entity, Request<E, ?> request) {
        return respond(() -> entity.await(request));
    }

    /** Returns an entity's reply as text. A rejection becomes HTTP 409 with the entity's reason. */
    private static WebResponse respond(Supplier<?> reply) {
        try {
            return WebResponse.text(reply.get() + "\n");
        } catch (RequestRejected rejected) {
            return WebResponse.problem(409, String.valueOf(rejected.getMessage()));
        }
    }

    private static EntityRef<Concert> concert(Node node, WebRequest request) {
        return node.entity(Concert.class, request.parameter("id"));
    }

    private static EntityRef<Customer> customer(Node node, WebRequest request) {
        return node.entity(Customer.class, request.parameter("id"));
    }

    private static EntityRef<Order> order(Node node, WebRequest request) {
        return node.entity(Order.class, request.parameter("id"));
    }

    private static String requiredQueryParameter(WebRequest request, String name) {
        return request.query(name)
                .orElseThrow(() -> new IllegalArgumentException("The query parameter [" + name + "] is missing"));
    }
}
