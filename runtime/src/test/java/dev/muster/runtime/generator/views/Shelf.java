package dev.muster.runtime.generator.views;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;

/** A durable entity whose state is the latest stamp. */
final class Shelf extends DurableEntity<Shelf, Integer> {
    record Write(int stamp) implements Request<Shelf, Void> {}

    record Erase() implements Request<Shelf, Void> {}

    Shelf() {
        super(0);
        on(Write.class, write -> save(write.stamp()).thenDone());
        on(Erase.class, erase -> forget().thenDone());
    }
}
