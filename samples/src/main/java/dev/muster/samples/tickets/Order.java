package dev.muster.samples.tickets;

import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStep;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedSet;

/**
 * An order, implemented as a saga. It holds the seats, waits up to ten minutes for the customer to check out, charges
 * the customer, has the payment provider transfer the money within its rate limit, and sells the seats.
 *
 * <p>If a step is rejected or the wait times out, Muster runs the {@code undo} compensations of the completed steps in
 * reverse order. The customer sees the reason, so each failure leads to a step that words it.
 */
public final class Order extends Workflow<Order, Order.Plan> {
    /** This step has no compensation, so an order that is undone during it is sold all the same if it succeeds. */
    static final String LAST_STEP = "sell";

    private static final Duration HOLD_TIMEOUT = Duration.ofMinutes(10);
    private static final int MAX_NAME_LENGTH = 100;

    /** The input of an order: the customer, the concert, the seats and the total price in cents. */
    public record Plan(String customer, String concert, SortedSet<String> seats, long cents) {
        /** Returns why the order must be refused. A check in the constructor would also apply to stored plans. */
        Optional<String> findProblem() {
            if (!isName(customer) || !isName(concert)) {
                return Optional.of(
                        "the customer and the concert need names of 1 to " + MAX_NAME_LENGTH + " characters");
            } else if (seats.isEmpty()) {
                return Optional.of("an order needs at least one seat");
            }
            return seats.stream()
                    .filter(seat -> !Concert.SEATS.contains(seat))
                    .findFirst()
                    .map(seat -> "there is no seat " + seat);
        }

        private static boolean isName(String text) {
            return !text.isBlank() && text.length() <= MAX_NAME_LENGTH;
        }
    }

    /** The signal that the customer is ready to pay. */
    public record CheckOut() implements Request<Order, Void> {}

    /** Declares the steps of the saga and their compensations. */
    public Order(PaymentProvider provider) {
        step("refuse", plan -> refuse(plan.findProblem().orElseThrow()))
                .when(plan -> plan.findProblem().isPresent());
        step("hold", plan -> ask(Concert.class, plan.concert(), new Concert.Hold(id(), plan.seats())))
                .undo(plan -> ask(Concert.class, plan.concert(), new Concert.Free(id())));
        waitFor("check out", CheckOut.class).within(HOLD_TIMEOUT).onTimeout("expire");
        step("pay", plan -> ask(Customer.class, plan.customer(), new Customer.Pay(plan.cents())))
                .undo(plan -> ask(Customer.class, plan.customer(), new Customer.Deposit(plan.cents())));
        step("transfer", plan -> call(key -> provider.transfer(key, plan.concert(), plan.cents())))
                .limit(PaymentProvider.LIMIT)
                .undo(plan -> call(key -> provider.transfer(key, plan.concert(), -plan.cents())))
                .limitUndo(PaymentProvider.LIMIT)
                .onRetriesExhausted("give up");
        step(LAST_STEP, plan -> ask(Concert.class, plan.concert(), new Concert.Sell(id(), plan.customer())))
                .next(WorkflowStep.END);
        step("expire", plan -> refuse("the hold has expired"));
        step("give up", plan -> refuse("the payment provider was not available"));
    }
}
