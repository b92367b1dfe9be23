package dev.muster.testkit;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;

/** The bill of one table, in the release in which a cup cost 2. */
final class Bill extends EventSourcedEntity<Bill, Integer, Bill.Ordered> {
    static final int CUP = 2;

    sealed interface Command<R> extends Request<Bill, R> permits Order, Total {}

    record Order(int cups) implements Command<Integer> {}

    record Total() implements Command<Integer> {}

    record Ordered(int cups) {}

    Bill() {
        super(0);
        on(Order.class, order -> persist(new Ordered(order.cups())).thenReply(cups -> cups));
        on(Total.class, total -> reply(state() * CUP));
    }

    @Override
    protected Integer apply(Integer cups, Ordered event) {
        return cups + event.cups();
    }
}
