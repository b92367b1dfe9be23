package dev.muster.spring.views;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import dev.muster.spring.EntityComponent;
import java.time.Instant;

/** An item in an auction. */
@EntityComponent
final class Lot extends DurableEntity<Lot, Lot.Offer> {
    record Offer(String seller, long price, Instant ends) implements Request<Lot, Void> {}

    Lot() {
        super(new Offer("", 0, Instant.EPOCH));
        on(Offer.class, offer -> save(offer).thenDone());
    }
}
