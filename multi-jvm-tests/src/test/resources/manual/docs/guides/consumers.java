class Context {
    Node node;
    DataSource dataSource;
    Mailer mailer;
    Search search;
}

class Order extends EventSourcedEntity<Order, Long, Order.Placed> {
    record Placed(String customer, long cents) {}

    Order() {
        super(0L);
    }

    @Override
    protected Long apply(Long cents, Placed event) {
        return event.cents();
    }
}

class Bill extends Entity<Bill> {
    record Add(long cents) implements Request<Bill, Void> {}
}

interface Mailer {
    CompletionStage<Void> send(String key, Order.Placed order);

    CompletionStage<Void> sendAll(List<EntityEvent<Order.Placed>> events);
}

interface Search {
    CompletionStage<Void> add(String id, String key, Order.Placed order);

    CompletionStage<Void> deleteAll(String id);
}
