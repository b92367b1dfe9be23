package dev.muster.suites;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

/** The release before the fees. */
final class FeePurse extends EventSourcedEntity<FeePurse, FeePurse.Totals, FeePurse.Paid> {
    record Pay(long cents) implements Request<FeePurse, Long> {}

    record Paid(long cents) {}

    record Totals(long cents) {}

    FeePurse() {
        super(new Totals(0));
        on(Pay.class, pay -> persist(new Paid(pay.cents())).thenReply(Totals::cents));
    }

    @Override
    protected Totals apply(Totals totals, Paid paid) {
        return new Totals(totals.cents() + paid.cents());
    }
}
