package dev.muster.suites.soak;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

/** A long-lived entity whose journal, stored replies, inbox and outbox must all stay bounded. */
final class Customer extends EventSourcedEntity<Customer, Customer.Totals, Customer.Totals> {
    static final int COUNT = 32;

    /** The state, and also the event that adds to it. */
    record Totals(long visits, long bills) {}

    record Visit() implements Request<Customer, Void> {}

    record Bill(String order) implements Request<Customer, Void> {}

    record GetTotals() implements Request<Customer, Totals> {}

    Customer() {
        super(new Totals(0, 0));
        on(Visit.class, visit -> persist(new Totals(1, 0)).thenDone());
        on(
                Bill.class,
                bill -> persist(new Totals(0, 1))
                        .thenSend(entity(Order.class, bill.order()), new Order.MarkBilled())
                        .thenDone());
        on(GetTotals.class, get -> reply(state()));
    }

    @Override
    protected Totals apply(Totals totals, Totals added) {
        return new Totals(totals.visits() + added.visits(), totals.bills() + added.bills());
    }
}
