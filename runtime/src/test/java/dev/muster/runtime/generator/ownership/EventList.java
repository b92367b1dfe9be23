package dev.muster.runtime.generator.ownership;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

/** An event-sourced list of numbers. Each request returns the whole list. */
final class EventList extends EventSourcedEntity<EventList, Numbers, EventList.Added> {
    public record Add(int number) implements Request<EventList, Numbers> {}

    public record Read() implements Request<EventList, Numbers> {}

    public record Added(int number) {}

    EventList(Runnable duringHandler) {
        super(Numbers.NONE);
        on(Add.class, add -> {
            duringHandler.run();
            return persist(new Added(add.number())).thenReply(numbers -> numbers);
        });
        on(Read.class, read -> {
            duringHandler.run();
            return reply(state());
        });
    }

    @Override
    protected Numbers apply(Numbers numbers, Added added) {
        return numbers.with(added.number());
    }
}
