package dev.muster.suites;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.io.Serializable;

/** An account whose events each record the transfer they belong to. It may be overdrawn. */
final class Account extends EventSourcedEntity<Account, Account.Balance, Account.Leg> {
    /** The id of an account that rejects every booking. */
    static final String CLOSED = "closed";

    /** The debit or the credit of a transfer. */
    record Leg(int transfer, long cents) {}

    record Balance(long cents, long legs) implements Serializable {}

    record Book(int transfer, long cents) implements Request<Account, Void> {}

    /**
     * Debits this account and sends the credit through the outbox. The money is refunded if the receiver rejects it.
     */
    record Send(Transfer.Plan plan) implements Request<Account, Void> {}

    record GetBalance() implements Request<Account, Balance> {}

    Account() {
        super(new Balance(0, 0));
        on(
                Book.class,
                book -> id().equals(CLOSED)
                        ? reject("the account is closed")
                        : persist(new Leg(book.transfer(), book.cents())).thenDone());
        on(Send.class, send -> {
            Transfer.Plan plan = send.plan();
            return persist(new Leg(plan.id(), -plan.cents()))
                    .thenSend(entity(Account.class, plan.to()), new Book(plan.id(), plan.cents()))
                    .thenDone();
        });
        onRejected(
                Book.class,
                (book, reason) ->
                        persist(new Leg(book.transfer(), book.cents())).thenDone());
        on(GetBalance.class, asked -> reply(state()));
    }

    @Override
    protected Balance apply(Balance balance, Leg leg) {
        return new Balance(balance.cents() + leg.cents(), balance.legs() + 1);
    }
}
