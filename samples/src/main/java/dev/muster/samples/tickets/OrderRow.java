package dev.muster.samples.tickets;

import dev.muster.runtime.View;
import dev.muster.sharding.WorkflowStatus;
import java.time.Instant;
import java.util.Optional;
import java.util.SortedSet;

/**
 * What the list of orders shows about one {@link Order}.
 *
 * @param since when the order reached its current step
 */
public record OrderRow(
        String customer, String concert, SortedSet<String> seats, long cents, Stage stage, Instant since) {
    /** All orders, which can be listed by time, with or without a condition on their stage. */
    public static final View<OrderRow> VIEW = View.ofWorkflow("orders", Order.class, OrderRow.class, OrderRow::of)
            .index(OrderRow::since)
            .index(OrderRow::stage, OrderRow::since);

    /** How far an order has come. */
    public enum Stage {
        /** The seats are held until the customer checks out. */
        HELD,
        /** The order is waiting for its turn under {@link PaymentProvider#LIMIT}. */
        WAITING,
        /** A step or a compensation is in progress. */
        WORKING,
        /** The seats are sold. */
        SOLD,
        /** The order has been rolled back. */
        CANCELED
    }

    private static Optional<OrderRow> of(String id, Order.Plan plan, WorkflowStatus status) {
        Stage stage = switch (status.phase()) {
            case WAITING -> status.step().equals("check out") ? Stage.HELD : Stage.WAITING;
            case DONE -> Stage.SOLD;
            case UNDONE -> Stage.CANCELED;
            case NEW, RUNNING, UNDOING, STUCK -> Stage.WORKING;
        };
        return Optional.of(
                new OrderRow(plan.customer(), plan.concert(), plan.seats(), plan.cents(), stage, status.since()));
    }
}
