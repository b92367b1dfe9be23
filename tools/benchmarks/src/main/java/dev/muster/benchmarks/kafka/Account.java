package dev.muster.benchmarks.kafka;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

/** Stores each payment as an event. Its state is their number. */
public final class Account extends EventSourcedEntity<Account, Long, Payment> {
    /** Stores one payment. */
    public record Deposit(Payment payment) implements Request<Account, Void> {}

    /** Creates an account without payments. */
    public Account() {
        super(0L);
        on(
                Deposit.class,
                deposit -> persist(deposit.payment())
                        .thenRun(count -> Progress.PAYMENTS.add(deposit.payment(), count))
                        .thenDone());
    }

    @Override
    protected Long apply(Long count, Payment payment) {
        return count + 1;
    }
}
