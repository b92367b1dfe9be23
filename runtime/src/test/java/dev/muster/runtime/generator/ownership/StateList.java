package dev.muster.runtime.generator.ownership;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;

/** A durable list of numbers. Each request returns the whole list. */
final class StateList extends DurableEntity<StateList, Numbers> {
    public record Add(int number) implements Request<StateList, Numbers> {}

    public record Read() implements Request<StateList, Numbers> {}

    StateList(Runnable duringHandler) {
        super(Numbers.NONE);
        on(Add.class, add -> {
            duringHandler.run();
            return save(state().with(add.number())).thenReply(numbers -> numbers);
        });
        on(Read.class, read -> {
            duringHandler.run();
            return reply(state());
        });
    }
}
