package ${package};

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

/** An event-sourced counter. The cluster runs one instance for each id, on one of its nodes. */
public final class Counter extends EventSourcedEntity<Counter, Long, Counter.Added> {
    /** The requests that a counter handles. {@code R} is the type of the reply. */
    public sealed interface Command<R> extends Request<Counter, R> permits Add, Get {}

    public record Add(long by) implements Command<Long> {}

    public record Get() implements Command<Long> {}

    /** The event that is stored for each addition. */
    public record Added(long by) {}

    public Counter() {
        super(0L);
        on(Get.class, get -> reply(state()));
        on(Add.class, add -> {
            if (add.by() < 1) {
                return reject("by must be positive");
            }
            return persist(new Added(add.by())).thenReply(total -> total);
        });
    }

    @Override
    protected Long apply(Long total, Added event) {
        return total + event.by();
    }
}
