package dev.muster.samples.tickets;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.WorkflowStatus.Phase;
import java.net.http.HttpTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the whole shop, with its saga and its consumer, in virtual time. */
@Tag("extended")
class TicketShopSimulationTest {
    private static final Duration LONG = Duration.ofMinutes(1);

    /** The part of the API that a node and the kit have in common. */
    private interface Entities {
        <E extends Entity<E>> EntityRef<E> get(Class<E> type, String id);
    }

    private record ShopState(List<Customer.Account> accounts, Map<String, String> takenSeats) {}

    private static Order.Plan plan(String customer, String... seats) {
        return new Order.Plan(customer, "jazz", new TreeSet<>(List.of(seats)), 2500L * seats.length);
    }

    @Test
    @Tag("slow")
    @SuppressWarnings("FutureReturnValueIgnored") // settle() waits for the replies.
    void a_contested_seat_is_sold_at_most_once_and_only_its_buyer_pays() {
        List<String> customers = List.of("ann", "bob");
        List<String> buyers = new ArrayList<>();

        ApplicationKit.explore(40, TicketShop::nodeBuilder, app -> {
            customers.forEach(id -> app.entity(Customer.class, id).await(new Customer.Deposit(10_000)));
            app.invariant(
                    "at most one sale",
                    () -> assertThat(app.events(Concert.class, "jazz"))
                            .filteredOn(Concert.Sold.class::isInstance)
                            .hasSizeLessThan(2));
            app.injectFaults();
            for (String customer : customers) {
                EntityRef<Order> order = app.entity(Order.class, customer);
                order.once("start")
                        .ask(Order.start(plan(customer, "A1")))
                        .thenCompose(started -> order.once("check out").ask(new Order.CheckOut()));
            }
            app.advance(Duration.ofMinutes(2));
            app.settle();

            String buyer =
                    app.entity(Concert.class, "jazz").await(new Concert.Taken()).getOrDefault("A1", "nobody");
            for (String customer : customers) {
                assertThat(app.state(Customer.class, customer))
                        .isEqualTo(
                                customer.equals(buyer)
                                        ? new Customer.Account(7500, List.of("jazz A1"))
                                        : new Customer.Account(10_000, List.of()));
            }
            buyers.add(buyer);
        });

        assertThat(buyers).containsAll(customers);
    }

    @Test
    void a_rush_of_orders_waits_for_the_payment_provider() {
        AtomicInteger transfers = new AtomicInteger();
        PaymentProvider counting =
                (key, concert, cents) -> CompletableFuture.completedFuture("" + transfers.incrementAndGet());
        try (ApplicationKit app = ApplicationKit.of(TicketShop.nodeBuilderWith(counting), 1)) {
            app.entity(Customer.class, "ann").await(new Customer.Deposit(100_000));
            List<EntityRef<Order>> orders = Concert.SEATS.stream()
                    .limit(20)
                    .map(seat -> app.entity(Order.class, seat))
                    .toList();
            orders.forEach(order -> order.await(Order.start(plan("ann", order.id()))));

            orders.forEach(order -> order.tell(new Order.CheckOut()));
            app.advance(Duration.ofSeconds(2));
            int early = transfers.get();
            app.settle();

            assertThat(early).isBetween(1, 10);
            assertThat(orders)
                    .allMatch(order ->
                            order.await(Order.<Order, Order.Plan>status()).phase() == Phase.DONE);
        }
    }

    @Test
    void every_order_of_a_rush_is_sold_despite_faults() {
        Map<InjectedFault, Long> faults = ApplicationKit.explore(10, TicketShop::nodeBuilder, app -> {
            app.entity(Rush.class, "rush").await(Rush.start(new Rush.Plan(30)));

            app.injectFaults();
            app.advance(Duration.ofSeconds(30));
            app.settle();

            assertThat(app.ids(Order.class))
                    .hasSize(30)
                    .allMatch(id -> app.entity(Order.class, id)
                                    .await(Order.<Order, Order.Plan>status())
                                    .phase()
                            == Phase.DONE);
            Customer.Account account = app.entity(Customer.class, "rush").await(new Customer.Show());
            assertThat(account.cents()).isZero();
            assertThat(account.tickets()).hasSize(30).doesNotHaveDuplicates();
        });

        assertThat(faults.get(InjectedFault.CRASH)).isPositive();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void after_an_outage_that_outlasts_the_retries_the_providers_answer_decides(boolean isAccepted) {
        AtomicBoolean isResponding = new AtomicBoolean();
        Set<String> keys = new HashSet<>();
        PaymentProvider provider = (key, concert, cents) -> {
            keys.add(key);
            if (!isResponding.get()) {
                return CompletableFuture.failedFuture(new HttpTimeoutException("request timed out"));
            }
            return isAccepted
                    ? CompletableFuture.completedFuture("receipt")
                    : CompletableFuture.failedFuture(new RequestRejected("the transfer has expired"));
        };
        try (ApplicationKit app = ApplicationKit.of(TicketShop.nodeBuilderWith(provider), 1)) {
            app.entity(Customer.class, "ann").await(new Customer.Deposit(2500));
            EntityRef<Order> order = app.entity(Order.class, "1");
            order.await(Order.start(plan("ann", "A1")));
            order.await(new Order.CheckOut());

            app.advance(Duration.ofHours(1));
            isResponding.set(true);
            app.settle();

            WorkflowStatus status = order.await(Order.status());
            assertThat(status.phase()).isEqualTo(isAccepted ? Phase.DONE : Phase.UNDONE);
            assertThat(status.reason()).isEqualTo(isAccepted ? "" : "the payment provider was not available");
            assertThat(keys).hasSize(1);
            assertThat(app.state(Customer.class, "ann"))
                    .isEqualTo(
                            isAccepted
                                    ? new Customer.Account(0, List.of("jazz A1"))
                                    : new Customer.Account(2500, List.of()));
            assertThat(app.state(Concert.class, "jazz")).isEqualTo(isAccepted ? Map.of("A1", "1") : Map.of());
        }
    }

    @Test
    void held_seats_are_released_after_ten_minutes_even_across_a_restart() {
        try (ApplicationKit app = ApplicationKit.of(TicketShop.nodeBuilder(), 1)) {
            app.entity(Order.class, "1").await(Order.start(plan("ann", "A1")));
            app.advance(Duration.ofMinutes(9));
            assertThat(app.state(Concert.class, "jazz")).isEqualTo(Map.of("A1", "1"));

            app.restart();
            app.advance(Duration.ofMinutes(2));

            assertThat(app.state(Concert.class, "jazz")).isEqualTo(Map.of());
        }
    }

    @Test
    @Tag("slow")
    void the_kit_and_real_nodes_give_the_same_result(@TempDir Path data) {
        List<Phase> phases;
        ShopState simulated;
        try (ApplicationKit app = ApplicationKit.of(TicketShop.nodeBuilder(), 1)) {
            phases = placeOrders(app::entity);
            app.settle();
            simulated = readState(app::entity);
        }
        assertThat(phases).containsExactly(Phase.DONE, Phase.UNDONE, Phase.UNDONE);
        assertThat(simulated.accounts())
                .containsExactly(
                        new Customer.Account(5000, List.of("jazz A1", "jazz A2")),
                        new Customer.Account(100, List.of()));

        try (Node first = TicketShop.nodeBuilder().data(data).start();
                Node second = TicketShop.nodeBuilder()
                        .seeds(first.self().node().address())
                        .data(data)
                        .start()) {
            assertThat(placeOrders(first::entity)).isEqualTo(phases);
            Awaitility.await("the consumer has caught up")
                    .atMost(LONG)
                    .untilAsserted(() -> assertThat(readState(second::entity)).isEqualTo(simulated));
        }
    }

    /** Places an order that succeeds, one for a seat that is taken, and one that the customer cannot afford. */
    private static List<Phase> placeOrders(Entities shop) {
        shop.get(Customer.class, "ann").once("deposit").await(new Customer.Deposit(10_000));
        shop.get(Customer.class, "bob").once("deposit").await(new Customer.Deposit(100));
        return List.of(
                placeOrder(shop.get(Order.class, "1"), plan("ann", "A1", "A2"), true),
                placeOrder(shop.get(Order.class, "2"), plan("bob", "A2"), false),
                placeOrder(shop.get(Order.class, "3"), plan("bob", "A3"), true));
    }

    private static Phase placeOrder(EntityRef<Order> order, Order.Plan plan, boolean checksOut) {
        order.once("start").await(Order.start(plan));
        if (checksOut) {
            order.once("check out").await(new Order.CheckOut());
        }
        return order.ask(Order.end(), LONG).toCompletableFuture().join().phase();
    }

    private static ShopState readState(Entities shop) {
        return new ShopState(
                List.of(
                        shop.get(Customer.class, "ann").await(new Customer.Show()),
                        shop.get(Customer.class, "bob").await(new Customer.Show())),
                shop.get(Concert.class, "jazz").await(new Concert.Taken()));
    }
}
