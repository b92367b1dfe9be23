package dev.muster.suites;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;

/**
 * A wallet whose events each name their transfer. It does not detect duplicates itself, and it may be overdrawn.
 * Compared with the first release, {@code src/test/releases/wallet-1}, {@link Send} has a new version with another
 * unit.
 */
final class Wallet extends EventSourcedEntity<Wallet, Wallet.Balance, Wallet.Leg> {
    /** Debits this wallet and sends the credit through the outbox. Replies with the number of legs so far. */
    @Wire(version = 2)
    record Send(int transfer, String to, long cents) implements Request<Wallet, Long> {}

    @Wire("Send")
    record FirstSend(int transfer, String to, long euros) {}

    record Credit(int transfer, long cents) implements Request<Wallet, Void> {}

    record GetBalance() implements Request<Wallet, Balance> {}

    record Leg(int transfer, long cents) {}

    record Balance(long cents, long legs) {}

    Wallet() {
        super(new Balance(0, 0));
        upcastRequest(
                FirstSend.class, Send.class, first -> new Send(first.transfer(), first.to(), 100 * first.euros()));
        on(
                Send.class,
                send -> persist(new Leg(send.transfer(), -send.cents()))
                        .thenSend(entity(Wallet.class, send.to()), new Credit(send.transfer(), send.cents()))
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
