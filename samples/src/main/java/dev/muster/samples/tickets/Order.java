package dev.muster.samples.tickets;

import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import java.time.Duration;
import java.util.SortedSet;

/**
 * An order, implemented as a saga. It holds the seats, waits up to ten minutes for the customer to check out, charges
 * the customer, has the payment provider transfer the money within its rate limit, and sells the seats.
 *
 * <p>If a step is rejected or the wait times out, Muster runs the {@code undo} compensations of the completed steps in
 * reverse order.
 */
public final class Order extends Workflow<Order, Order.Plan> {
    private static final Duration HOLD_TIMEOUT = Duration.ofMinutes(10);

    /** The input of an order: the customer, the concert, the seats and the total price in cents. */
    public record Plan(String customer, String concert, SortedSet<String> seats, long cents) {}

    /** The signal that the customer is ready to pay. */
    public record CheckOut() implements Request<Order, Void> {}

    /** Declares the steps of the saga and their compensations. */
    public Order(PaymentProvider provider) {
        step("hold", plan -> ask(Concert.class, plan.concert(), new Concert.Hold(id(), plan.seats())))
                .undo(plan -> ask(Concert.class, plan.concert(), new Concert.Free(id())));
        waitFor("check out", CheckOut.class).within(HOLD_TIMEOUT);
        step("pay", plan -> ask(Customer.class, plan.customer(), new Customer.Pay(plan.cents())))
                .undo(plan -> ask(Customer.class, plan.customer(), new Customer.Deposit(plan.cents())));
        step("transfer", plan -> call(key -> provider.transfer(key, plan.concert(), plan.cents())))
                .limit(PaymentProvider.LIMIT)
                .undo(plan -> call(key -> provider.transfer(key, plan.concert(), -plan.cents())))
                .limitUndo(PaymentProvider.LIMIT);
        step("sell", plan -> ask(Concert.class, plan.concert(), new Concert.Sell(id(), plan.customer())));
    }
}
