package dev.muster.benchmarks.manynodes;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

/** A stored counter that replies to each increment with its new total, which {@link Ledger} checks. */
public final class Tally extends EventSourcedEntity<Tally, Long, Tally.Incremented> {
    /** Adds one and returns the new total. */
    public record Increment() implements Request<Tally, Long> {}

    /** Returns the total. */
    public record Read() implements Request<Tally, Long> {}

    /** The only event. */
    public record Incremented() {}

    public Tally() {
        super(0L);
        on(Increment.class, request -> persist(new Incremented()).thenReply(total -> total));
        on(Read.class, request -> reply(state()));
    }

    @Override
    protected Long apply(Long total, Incremented event) {
        return total + 1;
    }
}
