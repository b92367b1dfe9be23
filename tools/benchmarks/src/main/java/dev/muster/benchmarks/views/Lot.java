package dev.muster.benchmarks.views;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.time.Instant;

/** An event-sourced entity whose state is also its row. */
@Wire("Lot")
public final class Lot extends EventSourcedEntity<Lot, Lot.Listing, Lot.Listed> {
    /** The state of a lot. */
    public record Listing(String seller, String title, long price, Instant ends) {}

    /** The requests that a lot accepts. */
    public sealed interface Command<R> extends Request<Lot, R> permits Put {}

    /** Replaces the listing, and returns its price. */
    public record Put(Listing listing) implements Command<Long> {}

    /** The event that records a new listing. */
    public record Listed(Listing listing) {}

    Lot() {
        super(new Listing("", "", 0, Instant.EPOCH));
        on(Put.class, put -> persist(new Listed(put.listing())).thenReply(Listing::price));
    }

    @Override
    protected Listing apply(Listing former, Listed listed) {
        return listed.listing();
    }
}
