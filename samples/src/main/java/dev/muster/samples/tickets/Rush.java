package dev.muster.samples.tickets;

import dev.muster.sharding.Workflow;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Places and checks out many orders, for a customer and concerts of its own. Each request goes through the workflow's
 * outbox, so unlike a {@code tell} it is not lost when a node fails.
 */
public final class Rush extends Workflow<Rush, Rush.Plan> {
    /** The input of a rush: the number of orders, each for one seat. */
    public record Plan(int orders) {
        List<Integer> numbers() {
            return IntStream.range(0, orders).boxed().toList();
        }
    }

    /** Declares the steps. */
    public Rush() {
        step("deposit", plan -> ask(Customer.class, id(), new Customer.Deposit(plan.orders() * Concert.PRICE_CENTS)));
        forEach("place", Plan::numbers, String::valueOf, (plan, n) -> ask(Order.class, name(n), Order.start(order(n))));
        forEach(
                "check out",
                Plan::numbers,
                String::valueOf,
                (plan, n) -> ask(Order.class, name(n), new Order.CheckOut()));
    }

    private String name(int number) {
        return id() + "-" + number;
    }

    private Order.Plan order(int number) {
        String concert = name(number / Concert.SEATS.size());
        String seat = Concert.SEATS.get(number % Concert.SEATS.size());
        return new Order.Plan(id(), concert, new TreeSet<>(List.of(seat)), Concert.PRICE_CENTS);
    }
}
