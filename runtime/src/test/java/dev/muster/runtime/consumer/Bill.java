package dev.muster.runtime.consumer;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;

/** A test entity that sums the amounts that consumers send to it. */
final class Bill extends DurableEntity<Bill, Long> {
    record Add(long cents) implements Request<Bill, Void> {}

    record Note(String text) implements Request<Bill, Void> {}

    record Get() implements Request<Bill, Long> {}

    Bill() {
        super(0L);
        on(
                Add.class,
                add -> add.cents() < 0
                        ? reject("a bill only grows")
                        : save(state() + add.cents()).thenDone());
        on(Note.class, note -> done());
        on(Get.class, get -> reply(state()));
    }
}
