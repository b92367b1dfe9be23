package dev.muster.suites;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

/** A balance for testing that money moves exactly once. */
final class Purse extends EventSourcedEntity<Purse, Long, Purse.Moved> {
    record Moved(long cents) {}

    record Deposit(long cents) implements Request<Purse, Long> {}

    record Withdraw(long cents) implements Request<Purse, Long> {}

    /** Debits this purse and sends the deposit through the outbox, so it arrives exactly once. */
    record Send(String purse, long cents) implements Request<Purse, Long> {}

    record Balance() implements Request<Purse, Long> {}

    Purse() {
        super(0L);
        on(Deposit.class, deposit -> persist(new Moved(deposit.cents())).thenReply(left -> left));
        on(
                Withdraw.class,
                withdraw -> withdraw.cents() > state()
                        ? reject("only " + state() + " left")
                        : persist(new Moved(-withdraw.cents())).thenReply(left -> left));
        on(
                Send.class,
                send -> send.cents() > state()
                        ? reject("only " + state() + " left")
                        : persist(new Moved(-send.cents()))
                                .thenSend(entity(Purse.class, send.purse()), new Deposit(send.cents()))
                                .thenReply(left -> left));
        on(Balance.class, asked -> reply(state()));
    }

    @Override
    protected Long apply(Long sum, Moved event) {
        return sum + event.cents();
    }
}
