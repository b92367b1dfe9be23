package dev.muster.runtime.generator.views;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

/** An event-sourced entity whose state is the latest stamp. In the middle of a write, the state is negative. */
final class Stock extends EventSourcedEntity<Stock, Integer, Stock.Stamped> {
    record Stamped(int stamp) {}

    record Write(int stamp) implements Request<Stock, Void> {}

    /** With an idempotency key, this stores a reply and no event. */
    record Get() implements Request<Stock, Integer> {}

    record Erase() implements Request<Stock, Void> {}

    Stock() {
        super(0);
        on(
                Write.class,
                write -> persist(new Stamped(-write.stamp()), new Stamped(write.stamp()))
                        .thenDone());
        on(Get.class, get -> reply(state()));
        on(Erase.class, erase -> forget().thenDone());
    }

    @Override
    protected Integer apply(Integer latest, Stamped event) {
        return event.stamp();
    }
}
