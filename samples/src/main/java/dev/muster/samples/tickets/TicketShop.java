package dev.muster.samples.tickets;

import dev.muster.runtime.Node;
import dev.muster.runtime.ViewQuery;
import dev.muster.runtime.api.Api;
import dev.muster.runtime.web.HttpProblem;
import dev.muster.runtime.web.Json;
import dev.muster.runtime.web.Routes;
import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.runtime.web.WebRequest;
import dev.muster.runtime.web.WebResponse;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.WorkflowStatus;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Runs the ticket shop on one node with a seat map and a small HTTP API. Start it with {@code ./muster tickets}. */
public final class TicketShop {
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
                .entity(Rush.class, Rush::new)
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
        serve(nodeBuilder(), arguments);
    }

    static void serve(Node.Builder shop, String[] arguments) {
        int port = arguments.length == 0 ? 8090 : Integer.parseInt(arguments[0]);
        int apiPort = arguments.length < 2 ? 0 : Integer.parseInt(arguments[1]);
        Path data = Path.of(System.getProperty("muster.demo.folder", "data")).resolve("tickets");
        Node node = shop.data(data)
                .web(port, TicketShop::registerRoutes)
                .api(apiPort, TicketShop::exposeRequests)
                .startOrExit();
        Runtime.getRuntime().addShutdownHook(new Thread(node::close));
        String baseUrl = node.webAddress().toString();
        System.out.println("The shop is open at " + baseUrl);
        System.out.println("Its orders are listed at " + baseUrl + "/orders.html");
        System.out.println("It also has an HTTP API. For example:");
        String post = "  curl -X POST -H 'Idempotency-Key: %s' '" + baseUrl + "/%s'%n";
        System.out.printf(post, "deposit-1", "customers/ann/deposit?cents=10000");
        System.out.printf(post, "hold", "orders/1?customer=ann&concert=jazz&seats=A1,A2");
        System.out.printf(post, "checkout", "orders/1/checkout");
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

        // A real shop would show an account and an order to their customer only, and the list to its staff.
        Routes streams = routes.withPublicAccess();
        streams.events(
                "/concerts/{id}/seats",
                request -> ServerSentEvents.of(concert(node, request).watch(new Concert.Taken())));
        streams.events(
                "/customers/{id}/account",
                request -> ServerSentEvents.of(customer(node, request).watch(new Customer.Show())));
        streams.events(
                "/orders/{id}/status",
                request -> ServerSentEvents.of(order(node, request).watch(Order.status())));
        streams.events(
                "/live/orders",
                request -> ServerSentEvents.of(orders(node, request).watch(ORDERS_PER_PAGE)));
        routes.getAsync(
                "/customers/{id}", request -> json(customer(node, request).ask(new Customer.Show())));
        routes.getAsync("/orders/{id}", request -> json(order(node, request).ask(Order.status())));
        routes.getAsync("/orders", request -> json(orders(node, request).page(ORDERS_PER_PAGE)));

        // Every write passes its idempotency key to the entity, so that the page can repeat it after a failure.
        routes.postAsync(
                "/customers/{id}/deposit",
                request -> json(request.once(customer(node, request)).ask(readDeposit(request))));
        routes.postAsync(
                "/orders/{id}",
                request -> json(request.once(order(node, request)).ask(Order.start(readPlan(request)))));
        routes.postAsync(
                "/orders/{id}/checkout",
                request -> acceptedOrRefused(
                        request.once(order(node, request))
                                .ask(new Order.CheckOut())
                                .thenApply(ignored -> true),
                        "this order has no seats on hold"));
        routes.postAsync("/orders/{id}/cancel", request -> cancel(order(node, request), request));
        routes.postAsync(
                "/rush",
                request -> json(request.once(rush(node, request)).ask(Rush.run(new Rush.Plan(ORDERS_PER_RUSH)))));
    }

    /** Accepts the request only if the order will end as canceled. */
    private static CompletionStage<WebResponse> cancel(EntityRef<Order> order, WebRequest request) {
        CompletionStage<Boolean> isCanceled = request.once(order)
                .ask(Order.undo("you released the seats"))
                .thenCompose(status -> status.step().equals(Order.LAST_STEP)
                        ? order.ask(Order.end())
                        : CompletableFuture.completedStage(status))
                .thenApply(status -> status.phase() != WorkflowStatus.Phase.DONE);
        return acceptedOrRefused(isCanceled, "this order is not open");
    }

    private static Customer.Deposit readDeposit(WebRequest request) {
        return request.query("cents")
                .filter(cents -> cents.matches("\\d{1,9}"))
                .map(cents -> new Customer.Deposit(Long.parseLong(cents)))
                .orElseThrow(() -> new HttpProblem(400, "a deposit needs a number of cents with 1 to 9 digits"));
    }

    private static Order.Plan readPlan(WebRequest request) {
        TreeSet<String> seats =
                new TreeSet<>(List.of(request.query("seats").orElse("").split(",")));
        seats.remove("");
        Order.Plan plan = new Order.Plan(
                request.query("customer").orElse(""),
                request.query("concert").orElse(""),
                seats,
                seats.size() * Concert.PRICE_CENTS);
        plan.findProblem().ifPresent(problem -> {
            throw new HttpProblem(400, problem);
        });
        return plan;
    }

    /** Returns the orders that a request selects, with the latest change first. */
    private static ViewQuery<OrderRow> orders(Node node, WebRequest request) {
        ViewQuery<OrderRow> all = node.view(OrderRow.VIEW)
                .descending(OrderRow::since)
                .after(request.query("after").orElse(null));
        return request.query("stage")
                .map(stage -> all.where(OrderRow::stage).is(parseStage(stage)))
                .orElse(all);
    }

    private static OrderRow.Stage parseStage(String name) {
        List<OrderRow.Stage> stages = List.of(OrderRow.Stage.values());
        return stages.stream()
                .filter(stage -> stage.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new HttpProblem(400, "the stage must be one of " + stages));
    }

    /** Muster turns a failure into a problem document, with status 409 for a rejection that has a code. */
    private static CompletionStage<WebResponse> json(CompletionStage<?> reply) {
        return reply.thenApply(value -> WebResponse.json(Json.of(value)));
    }

    /** A workflow words its own rejections for operators, so the customer gets {@code refusal} instead. */
    private static CompletionStage<WebResponse> acceptedOrRefused(CompletionStage<Boolean> reply, String refusal) {
        return reply.thenApply(isAccepted -> isAccepted
                        ? WebResponse.of(202, "text/plain; charset=utf-8", "Accepted.\n")
                        : WebResponse.problem(409, refusal))
                .exceptionallyCompose(failure -> failure.getCause() instanceof RequestRejected rejected
                                && rejected.reason() == FailureReason.REJECTED
                        ? CompletableFuture.completedStage(WebResponse.problem(409, refusal))
                        : CompletableFuture.failedStage(failure));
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

    /** The id comes from the idempotency key, so that a retry reaches the same rush. */
    private static EntityRef<Rush> rush(Node node, WebRequest request) {
        String key = request.header("Idempotency-Key").orElse("");
        return node.entity(Rush.class, "rush-" + Integer.toHexString(key.hashCode()));
    }
}
