package dev.muster.benchmarks.watch;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

/** An event-sourced entity that stores each tick as an event, and whose state is the latest one. */
public final class Ticker extends EventSourcedEntity<Ticker, Tick, Tick> {
    /** Stores a tick. The reply is its sequence number. */
    public record Write(Tick tick) implements Request<Ticker, Long> {}

    /** Returns the latest tick. */
    public record Latest() implements Request<Ticker, Tick> {}

    /** Creates a ticker without ticks. */
    public Ticker() {
        super(Tick.PROBE);
        on(Write.class, write -> persist(write.tick()).thenReply(Tick::sequence));
        on(Latest.class, latest -> reply(state()));
    }

    @Override
    protected Tick apply(Tick previous, Tick tick) {
        return tick;
    }
}
