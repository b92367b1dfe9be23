package dev.muster.suites.soak;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.time.Duration;

/** A short-lived entity that gets items, is paid by a workflow, ships on a reminder, and is finally erased. */
final class Order extends EventSourcedEntity<Order, Order.Progress, Order.Change> {
    private static final Duration SHIPPING_DELAY = Duration.ofSeconds(1);

    enum Step {
        ADDED,
        PAID,
        SHIPPED,
        BILLED
    }

    record Change(Step step, String customer) {}

    /** Counts how often each step has happened, so that a repeated one is visible. */
    record Progress(int added, int paid, int shipped, int billed) {}

    record Add() implements Request<Order, Void> {}

    record Pay(String customer) implements Request<Order, Void> {}

    record Ship(String customer) implements Request<Order, Void> {}

    record MarkBilled() implements Request<Order, Void> {}

    record GetProgress() implements Request<Order, Progress> {}

    record Erase() implements Request<Order, Void> {}

    Order() {
        super(new Progress(0, 0, 0, 0));
        on(Add.class, add -> persist(new Change(Step.ADDED, "")).thenDone());
        on(
                Pay.class,
                pay -> persist(new Change(Step.PAID, pay.customer()))
                        .remind("ship", SHIPPING_DELAY, new Ship(pay.customer()))
                        .thenDone());
        on(
                Ship.class,
                ship -> persist(new Change(Step.SHIPPED, ship.customer())).thenDone());
        on(MarkBilled.class, mark -> persist(new Change(Step.BILLED, "")).thenDone());
        on(GetProgress.class, get -> reply(state()));
        on(Erase.class, erase -> forget().thenDone());
    }

    @Override
    protected Progress apply(Progress old, Change change) {
        return switch (change.step()) {
            case ADDED -> new Progress(old.added() + 1, old.paid(), old.shipped(), old.billed());
            case PAID -> new Progress(old.added(), old.paid() + 1, old.shipped(), old.billed());
            case SHIPPED -> new Progress(old.added(), old.paid(), old.shipped() + 1, old.billed());
            case BILLED -> new Progress(old.added(), old.paid(), old.shipped(), old.billed() + 1);
        };
    }
}
