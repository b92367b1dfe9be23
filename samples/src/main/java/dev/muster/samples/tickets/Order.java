package dev.muster.samples.tickets;

import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import java.time.Duration;
import java.util.SortedSet;

/** Holds seats until the customer checks out, for ten minutes at most; then takes the money and sells them. All of it, or nothing. */
public final class Order extends Workflow<Order, Order.Plan> {
    private static final Duration HOLD_TIMEOUT = Duration.ofMinutes(10);

    /** What a customer wants. */
    public record Plan(String customer, String concert, SortedSet<String> seats, long cents) {}

    /** The customer wants to pay now. */
    public record CheckOut() implements Request<Order, Void> {}

    /** One that has not begun. */
    public Order() {
        step("hold", plan -> ask(Concert.class, plan.concert(), new Concert.Hold(id(), plan.seats())))
                .undo(plan -> ask(Concert.class, plan.concert(), new Concert.Free(id())));
        waitFor("check out", CheckOut.class).within(HOLD_TIMEOUT);
        step("pay", plan -> ask(Customer.class, plan.customer(), new Customer.Pay(plan.cents())))
                .undo(plan -> ask(Customer.class, plan.customer(), new Customer.Deposit(plan.cents())));
        step("sell", plan -> ask(Concert.class, plan.concert(), new Concert.Sell(id(), plan.customer())));
    }
}
