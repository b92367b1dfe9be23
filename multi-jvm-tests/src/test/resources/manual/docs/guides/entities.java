class Order extends EventSourcedEntity<Order, Order.State, Record> {
    static final Duration TEN_MINUTES = Duration.ofMinutes(10);

    record State(boolean isPaid, long cents) {}

    record Place(String item) implements Request<Order, Void> {}

    record CheckStock(String item) implements Request<Order, Void> {}

    record Counted(long units) implements Request<Order, Void> {}

    record NotCounted() implements Request<Order, Void> {}

    record Expire() implements Request<Order, Void> {}

    record AwaitPayment() implements Request<Order, Long> {}

    record Charged(long cents) implements Request<Order, Void> {}

    record Close() implements Request<Order, Void> {}

    record Placed(String item) {}

    record Confirmed() {}

    record Declined(String reason) {}

    record Paid(long cents) {}

    Order() {
        super(new State(false, 0));
    }

    @Override
    protected State apply(State state, Record event) {
        return state;
    }
}

class Stock extends Entity<Stock> {
    record Reserve(long units) implements Request<Stock, Long> {}

    record Count() implements Request<Stock, Long> {}
}
