package dev.muster.suites.soak;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;

/** A long-lived durable entity that counts the items that workflows have taken. */
final class Stock extends DurableEntity<Stock, Long> {
    static final int COUNT = 32;

    record Take() implements Request<Stock, Void> {}

    record GetTaken() implements Request<Stock, Long> {}

    Stock() {
        super(0L);
        on(Take.class, take -> save(state() + 1).thenDone());
        on(GetTaken.class, get -> reply(state()));
    }
}
