package dev.muster.benchmarks.delivery;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

/** Has money, and may have too little: what is owed counts, too. */
public final class Purse extends EventSourcedEntity<Purse, Long, Purse.Moved> {
    /** Puts money in, or takes it. */
    public record Move(long cents) implements Request<Purse, Long> {}

    /** Takes money, and sends it to another purse. */
    public record Send(String purse, long cents) implements Request<Purse, Long> {}

    /** Says how much there is. */
    public record Count() implements Request<Purse, Long> {}

    /** What happened. */
    public record Moved(long cents) {}

    /** An empty one. */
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
