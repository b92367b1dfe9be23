package dev.muster.runtime.consumer;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

/** A test entity that stores each added amount as an event and keeps the total. */
final class Order extends EventSourcedEntity<Order, Long, Order.Added> {
    record Add(long cents) implements Request<Order, Long> {}

    record Cancel() implements Request<Order, Void> {}

    record Added(long cents) {}

    Order() {
        super(0L);
        on(Add.class, add -> persist(new Added(add.cents())).thenReply(total -> total));
        on(Cancel.class, cancel -> forget().thenDone());
    }

    @Override
    protected Long apply(Long total, Added event) {
        return total + event.cents();
    }
}
