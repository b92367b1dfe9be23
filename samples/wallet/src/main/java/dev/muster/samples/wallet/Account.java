package dev.muster.samples.wallet;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

/** A balance in cents that never falls below zero. */
public final class Account extends EventSourcedEntity<Account, Long, Account.Booked> {
    /** A deposit, or a withdrawal if the amount is negative. */
    public record Pay(int cents) implements Request<Account, Void> {}

    public record Booked(int cents, long balance) {}

    public Account() {
        super(0L);
        on(
                Pay.class,
                pay -> state() + pay.cents() < 0
                        ? reject("insufficient funds")
                        : persist(new Booked(pay.cents(), state() + pay.cents()))
                                .thenDone());
    }

    @Override
    protected Long apply(Long balance, Booked event) {
        return event.balance();
    }
}
