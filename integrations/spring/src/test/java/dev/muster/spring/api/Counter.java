package dev.muster.spring.api;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.spring.EntityComponent;

@EntityComponent
public final class Counter extends DurableEntity<Counter, Long> {
    public record Add(long by) implements Request<Counter, Long> {}

    public record Get() implements Request<Counter, Long> {}

    public record GetId() implements Request<Counter, String> {}

    public record GetContext() implements Request<Counter, String> {}

    public record Reset() implements Request<Counter, Void> {}

    Counter() {
        super(0L);
        on(Add.class, add -> save(state() + add.by()).thenReply(total -> total));
        on(Get.class, get -> reply(state()));
        on(GetId.class, get -> reply(id()));
        on(GetContext.class, get -> reply(RequestContext.current().toString()));
        on(Reset.class, reset -> save(0L).thenDone());
    }
}
