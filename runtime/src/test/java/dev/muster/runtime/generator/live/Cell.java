package dev.muster.runtime.generator.live;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;

/** A durable entity whose state is the latest stamp. */
final class Cell extends DurableEntity<Cell, Integer> {
    record Write(int stamp) implements Request<Cell, Void> {}

    record Get() implements Request<Cell, Integer> {}

    record Erase() implements Request<Cell, Void> {}

    Cell() {
        super(0);
        on(Write.class, write -> save(write.stamp()).thenDone());
        on(Get.class, get -> reply(state()));
        on(Erase.class, erase -> forget().thenDone());
    }
}
