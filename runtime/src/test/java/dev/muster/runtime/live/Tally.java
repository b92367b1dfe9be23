package dev.muster.runtime.live;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

/** Adds up numbers. Each event is the total after it, so that a follower can tell whether it has missed one. */
public final class Tally extends EventSourcedEntity<Tally, Long, Tally.Reached> {
    public record Reached(long total) {}

    public record Add(long by) implements Request<Tally, Long> {}

    public record Get() implements Request<Tally, Long> {}

    public record Erase() implements Request<Tally, Void> {}

    public Tally() {
        super(0L);
        on(Add.class, add -> persist(new Reached(state() + add.by())).thenReply(total -> total));
        on(Get.class, get -> reply(state()));
        on(Erase.class, erase -> forget().thenDone());
    }

    @Override
    protected Long apply(Long total, Reached event) {
        return event.total();
    }
}
