package dev.muster.samples;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

/**
 * A minimal event-sourced entity: a counter that stores every addition as an event.
 *
 * <p>Each counter is active on one node at a time. After a restart or a failover, Muster rebuilds its total by
 * replaying the events.
 *
 * <pre>{@code
 * long total = node.entity(Counter.class, "visits").await(new Counter.Add(1));
 * }</pre>
 */
public final class Counter extends EventSourcedEntity<Counter, Long, Counter.Added> {
    /** The requests that a counter accepts. {@code R} is the type of the reply. */
    public sealed interface Command<R> extends Request<Counter, R> permits Add, Get {}

    /**
     * Adds to the counter. The reply is the new total and is sent after the event is stored.
     *
     * @param by the amount to add; may be negative, but zero is rejected
     */
    public record Add(long by) implements Command<Long> {}

    /** Requests the current total. */
    public record Get() implements Command<Long> {}

    /**
     * The event that the journal stores for each addition.
     *
     * @param by the amount that was added
     */
    public record Added(long by) {}

    /**
     * Creates a counter with a total of zero and registers its request handlers. Muster then replays any stored events.
     */
    public Counter() {
        super(0L);
        on(
                Add.class,
                add -> add.by() == 0
                        ? reject("by must not be 0")
                        : persist(new Added(add.by())).thenReply(total -> total));
        on(Get.class, get -> reply(state()));
    }

    @Override
    protected Long apply(Long total, Added event) {
        return total + event.by();
    }
}
