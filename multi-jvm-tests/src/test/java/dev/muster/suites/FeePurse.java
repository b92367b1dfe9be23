package dev.muster.suites;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

/** Charges a fee of one cent for each payment, and replies with the total. */
final class FeePurse extends EventSourcedEntity<FeePurse, FeePurse.Totals, FeePurse.Paid> {
    record Pay(long cents) implements Request<FeePurse, Long> {}

    record Paid(long cents, long fee) {}

    record Totals(long cents, long fees) {}

    FeePurse() {
        super(new Totals(0, 0));
        on(Pay.class, pay -> persist(new Paid(pay.cents(), 1)).thenReply(totals -> totals.cents() + totals.fees()));
    }

    @Override
    protected Totals apply(Totals totals, Paid paid) {
        return new Totals(totals.cents() + paid.cents(), totals.fees() + paid.fee());
    }
}
