package ${package};

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

/** A number that only grows. Each id has its own, which lives on one node of the cluster. */
public final class Counter extends EventSourcedEntity<Counter, Long, Counter.Added> {
    /** What a counter can be asked. */
    public sealed interface Command<R> extends Request<Counter, R> permits Add, Get {}

    public record Add(long by) implements Command<Long> {}

    public record Get() implements Command<Long> {}

    /** What is stored. */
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
