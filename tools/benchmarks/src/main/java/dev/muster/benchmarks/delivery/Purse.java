package dev.muster.benchmarks.delivery;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

/** An event-sourced entity that holds a balance in cents. The balance may become negative. */
public final class Purse extends EventSourcedEntity<Purse, Long, Purse.Moved> {
    /** Deposits the amount, or withdraws it if it is negative. The reply is the new balance. */
    public record Move(long cents) implements Request<Purse, Long> {}

    /** Withdraws the amount and sends it to another purse through the outbox. */
    public record Send(String purse, long cents) implements Request<Purse, Long> {}

    /** Returns the balance. */
    public record Count() implements Request<Purse, Long> {}

    /** The event that records a change of the balance. */
    public record Moved(long cents) {}

    /** Creates a purse with a balance of zero. */
    public Purse() {
        super(0L);
        on(Count.class, count -> reply(state()));
        on(Move.class, move -> persist(new Moved(move.cents())).thenReply(cents -> cents));
        on(
                Send.class,
                send -> persist(new Moved(-send.cents()))
                        .thenSend(entity(Purse.class, send.purse()), new Move(send.cents()))
                        .thenReply(cents -> cents));
    }

    @Override
    protected Long apply(Long cents, Moved moved) {
        return cents + moved.cents();
    }
}
