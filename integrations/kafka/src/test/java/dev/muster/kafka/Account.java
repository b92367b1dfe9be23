package dev.muster.kafka;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

final class Account extends EventSourcedEntity<Account, Long, Account.Paid> {
    record Pay(long cents) implements Request<Account, Void> {}

    record Balance() implements Request<Account, Long> {}

    record Erase() implements Request<Account, Void> {}

    record Paid(long cents) {}

    Account() {
        super(0L);
        on(
                Pay.class,
                pay -> state() + pay.cents() < 0
                        ? reject("insufficient funds")
                        : persist(new Paid(pay.cents())).thenDone());
        on(Balance.class, balance -> reply(state()));
        on(Erase.class, erase -> forget().thenDone());
    }

    @Override
    protected Long apply(Long balance, Paid paid) {
        return balance + paid.cents();
    }
}
