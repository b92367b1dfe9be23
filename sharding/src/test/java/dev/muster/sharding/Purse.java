package dev.muster.sharding;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** An account in which each deposit or withdrawal must apply exactly once. Its state is the balance. */
final class Purse extends EventSourcedEntity<Purse, Long, Purse.Moved> {
    /** The ids of the purses that have been passivated. */
    static final Queue<String> GONE = new ConcurrentLinkedQueue<>();

    record Moved(long cents) {}

    record Deposit(long cents) implements Request<Purse, Long> {}

    record Withdraw(long cents) implements Request<Purse, Long> {}

    record Balance() implements Request<Purse, Long> {}

    /** A withdrawal whose reply function throws. */
    record Lose(long cents) implements Request<Purse, Long> {}

    record Burn() implements Request<Purse, Void> {}

    Purse() {
        super(0L);
        on(Deposit.class, deposit -> persist(new Moved(deposit.cents())).thenReply(left -> left));
        on(
                Withdraw.class,
                withdraw -> withdraw.cents() > state()
                        ? reject("only " + state() + " left")
                        : persist(new Moved(-withdraw.cents())).thenReply(left -> left));
        on(Balance.class, asked -> reply(state()));
        on(Burn.class, burn -> forget().thenDone());
        on(
                Lose.class,
                lose -> persist(new Moved(-lose.cents())).thenReply(left -> {
                    throw new IllegalStateException("a hole");
                }));
    }

    @Override
    protected Long apply(Long sum, Moved event) {
        return sum + event.cents();
    }

    @Override
    protected void onPassivate() {
        GONE.add(id());
    }
}
