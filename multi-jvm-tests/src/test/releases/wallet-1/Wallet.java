package dev.muster.suites;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

/** A wallet as the first release defined it, in which transfers are in whole euros. */
final class Wallet extends EventSourcedEntity<Wallet, Wallet.Balance, Wallet.Leg> {
    record Send(int transfer, String to, long euros) implements Request<Wallet, Long> {}

    record Credit(int transfer, long cents) implements Request<Wallet, Void> {}

    record GetBalance() implements Request<Wallet, Balance> {}

    record Leg(int transfer, long cents) {}

    record Balance(long cents, long legs) {}

    Wallet() {
        super(new Balance(0, 0));
        on(
                Send.class,
                send -> persist(new Leg(send.transfer(), -100 * send.euros()))
                        .thenSend(entity(Wallet.class, send.to()), new Credit(send.transfer(), 100 * send.euros()))
                        .thenRun(balance -> ReplyTrap.onCommitted(send.transfer()))
                        .thenReply(Balance::legs));
        on(
                Credit.class,
                credit -> persist(new Leg(credit.transfer(), credit.cents())).thenDone());
        on(GetBalance.class, get -> reply(state()));
    }

    @Override
    protected Balance apply(Balance balance, Leg leg) {
        return new Balance(balance.cents() + leg.cents(), balance.legs() + 1);
    }
}
