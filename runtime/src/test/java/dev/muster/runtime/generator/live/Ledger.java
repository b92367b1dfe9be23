package dev.muster.runtime.generator.live;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.util.stream.IntStream;

/** An event-sourced entity whose state is the latest stamp. Each write of a run has stamps of its own. */
final class Ledger extends EventSourcedEntity<Ledger, Integer, Ledger.Stamped> {
    record Stamped(int stamp) {}

    /**
     * Stores {@code count} events that end with {@code stamp}, and publishes the negated stamp unless the topic is
     * empty.
     */
    record Write(int stamp, int count, String topic) implements Request<Ledger, Void> {}

    record Get() implements Request<Ledger, Integer> {}

    record Erase() implements Request<Ledger, Void> {}

    record Crash() implements Request<Ledger, Void> {}

    Ledger() {
        super(0);
        on(Write.class, write -> {
            if (!write.topic().isEmpty()) {
                var unused = topic(write.topic(), Integer.class).publish(-write.stamp());
            }
            return persist(IntStream.rangeClosed(write.stamp() - write.count() + 1, write.stamp())
                            .mapToObj(Stamped::new)
                            .toArray(Stamped[]::new))
                    .thenDone();
        });
        on(Get.class, get -> reply(state()));
        on(Erase.class, erase -> forget().thenDone());
        on(Crash.class, crash -> {
            throw new IllegalStateException("planned failure");
        });
    }

    @Override
    protected Integer apply(Integer latest, Stamped event) {
        return event.stamp();
    }
}
